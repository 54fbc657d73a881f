#include "covey/core/usage/partition_ledger.hpp"

#include "covey/core/linearizable/rows/row_format.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

// DO NOT CHANGE: the first byte of a ledger.
constexpr uint8_t partition_ledger_format = 2;

bool is_data_row(std::string_view key) {
  return key.size() > row_key::kind_prefix_bytes && key.front() == 'd';
}

} // namespace

void partition_ledger::tally::add(std::string_view key, std::string_view value,
                                  int64_t sign) {
  auto bytes = sign * static_cast<int64_t>(key.size() + value.size());
  if (!is_data_row(key))
    return;
  auto is_head = row_key::is_head(key);
  if (!is_head && !row_key::is_expiry(key)) {
    element_bytes += bytes;
    return;
  }
  heads += is_head ? sign : 0;
  key_bytes += bytes;
  // The user's key follows a slot or a time.
  auto start = row_key::kind_prefix_bytes
               + (is_head ? sizeof(uint16_t) : sizeof(uint64_t));
  if (key.size() <= start || key[start] != table_tally::first_key_byte)
    return;
  if (is_head)
    tables.add_head(key.substr(start), value, bytes);
  else
    tables.add_expiry(key.substr(start), bytes);
}

partition_ledger::partition_ledger(row_reader& table)
  : totals_(table.get(row_key::totals).value_or("")) {
  byte_reader in{table.get(partition_ledger_row).value_or("")};
  if (in.u8() != partition_ledger_format || in.bytes() != totals_)
    return;
  auto number = [&in] {
    return static_cast<int64_t>(in.u64());
  };
  for (auto* x : {&count_, &scanned_})
    if (in.u8() != 0)
      *x = tally{number(), number(), number(), table_tally{in}};
  cursor_ = in.bytes();
  // Release 0.5.0 ends here, so its ledger is counted again if it has tables.
  for (auto* x : {&count_, &scanned_})
    if (*x)
      (*x)->tables.read_parts(in);
  if (in.remaining() > 0) {
    dropped_from_ = in.bytes();
    dropped_to_ = in.bytes();
  }
  if (!in.done() || table.failed())
    count_ = scanned_ = std::nullopt;
}

std::string partition_ledger::encode() const {
  std::string result;
  byte_writer out{result};
  out.u8(partition_ledger_format);
  out.bytes(totals_);
  auto write = [&out](const std::optional<tally>& x) {
    out.u8(x ? 1 : 0);
    if (!x)
      return;
    for (auto number : {x->heads, x->key_bytes, x->element_bytes})
      out.u64(static_cast<uint64_t>(number));
    x->tables.write(out);
  };
  write(count_);
  write(scanned_);
  out.bytes(cursor_);
  for (const auto* x : {&count_, &scanned_})
    if (*x)
      (*x)->tables.write_parts(out);
  if (!dropped_to_.empty()) {
    out.bytes(dropped_from_);
    out.bytes(dropped_to_);
  }
  return result;
}

void partition_ledger::note(row_reader& table, std::string_view key,
                            std::optional<std::string_view> value) {
  if (key == row_key::totals)
    totals_ = value.value_or("");
  if (!is_active() || !is_data_row(key) || is_dropped(key))
    return;
  auto old = table.get(key);
  auto replace_in = [&](tally& x) {
    if (old)
      x.add(key, *old, -1);
    if (value)
      x.add(key, *value, 1);
  };
  if (count_)
    replace_in(*count_);
  if (scanned_ && key < cursor_)
    replace_in(*scanned_);
  // The write must not fail because the row that it replaces is unreadable.
  if (table.failed())
    count_ = scanned_ = std::nullopt;
}

void partition_ledger::note_drop(row_reader& table, std::string_view from,
                                 std::string_view to) {
  // The write-out waits for this scan. The leader limits the other ranges.
  auto max_bytes
    = from.size() < row_key::kind_prefix_bytes ? size_t{64} << 20 : SIZE_MAX;
  if (!is_active())
    return;
  size_t bytes = 0;
  table.scan(from, to, [&](std::string_view key, std::string_view value) {
    if (count_ && !is_dropped(key))
      count_->add(key, value, -1);
    if (scanned_ && key < cursor_ && !is_dropped(key))
      scanned_->add(key, value, -1);
    bytes += key.size() + value.size();
    return bytes <= max_bytes;
  });
  dropped_from_ = from;
  dropped_to_ = to;
  if (bytes > max_bytes || table.failed())
    count_ = scanned_ = std::nullopt;
}

scan_step partition_ledger::scan(row_reader& table, uint64_t budget) {
  auto sum = scanned_.value_or(tally{});
  std::string next;
  scan_step step;
  table.scan(scanned_ ? cursor_ : std::string{}, partition_ledger_row,
             [&](std::string_view key, std::string_view value) {
               if (!is_dropped(key))
                 sum.add(key, value, 1);
               step.work += work_of_row(value.size());
               if (step.work >= budget)
                 next.assign(key).push_back('\0');
               return next.empty();
             });
  step.has_failed = table.failed();
  if (step.has_failed)
    return step;
  cursor_ = std::move(next);
  step.ends_pass = cursor_.empty();
  scanned_ = std::move(sum);
  if (step.ends_pass)
    count_ = std::exchange(scanned_, std::nullopt);
  return step;
}

partition_size partition_ledger::size(uint32_t partition,
                                      bool shares_elements) const {
  auto at_least_zero = [](int64_t x) {
    return static_cast<uint64_t>(std::max<int64_t>(x, 0));
  };
  auto count = count_.value_or(tally{});
  auto heads = at_least_zero(count.heads);
  auto keys = decode_totals(totals_).value_or(partition_totals{}).keys;
  auto without_removed = [&](int64_t bytes) {
    return keys < heads ? share_of(at_least_zero(bytes), keys, heads)
                        : at_least_zero(bytes);
  };
  // Stream records can be far more numerous than items, and are outside the
  // quotas, so they must not enter the estimate of the other keys.
  auto streams = count.tables.size_of_streams(UINT64_MAX);
  auto own_streams = count.tables.size_of_streams(keys);
  auto other_heads = heads - std::min(heads, streams.heads);
  auto own_heads = keys - own_streams.heads;
  auto other_bytes
    = at_least_zero(count.key_bytes - static_cast<int64_t>(streams.bytes));
  if (own_heads < other_heads)
    other_bytes = share_of(other_bytes, own_heads, other_heads);
  return {partition, std::min(keys, heads),
          other_bytes + own_streams.bytes
            + (shares_elements ? at_least_zero(count.element_bytes) / 2
                               : without_removed(count.element_bytes)),
          count.tables.sizes(keys)};
}

} // namespace covey::core
