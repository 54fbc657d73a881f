#include "covey/core/usage/table_tally.hpp"

#include "covey/core/linearizable/rows/row_format.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Four times the limit of tables, because deleted ones keep their streams.
constexpr size_t max_tallied_tables = 10'000;
constexpr size_t table_id_digits = 5;
/// Of one table, which has at most 25 indexes besides those being deleted.
constexpr size_t max_tallied_parts = 256;
constexpr std::string_view table_name_prefix = "{\xff}n";
constexpr std::string_view table_record_prefix = "{\xff}i";

/// The ID that follows `prefix` in `key`.
std::optional<uint32_t> table_id_after(std::string_view prefix,
                                       std::string_view key) {
  if (key.size() < prefix.size() + table_id_digits || key.rfind(prefix, 0) != 0)
    return std::nullopt;
  uint64_t result = 0;
  for (auto x : key.substr(prefix.size(), table_id_digits)) {
    auto digit = static_cast<uint8_t>(x);
    if (digit < 0x80)
      return std::nullopt;
    result = result << 7 | (digit & 0x7fU);
  }
  if (result > UINT32_MAX)
    return std::nullopt;
  return static_cast<uint32_t>(result);
}

/// 0 for an item, and the index's part for an index entry.
std::optional<uint32_t> part_of_table_key(std::string_view key) {
  constexpr size_t group_bytes = 28;
  constexpr size_t part_digits = 3;
  if (key.size() <= group_bytes)
    return std::nullopt;
  auto is_local_entry = key[group_bytes] == 2;
  if (key[group_bytes] != 1 && !is_local_entry)
    return std::nullopt;
  uint32_t result = 0;
  for (auto x : key.substr(
         is_local_entry ? group_bytes + 1 : 1 + table_id_digits, part_digits))
    result = result << 7 | (static_cast<uint8_t>(x) & 0x7fU);
  return result;
}

/// Whether a table's key is that of a stream record or a shard's counter. These
/// have no group, and release 0.4 has stored records without an offset.
bool is_key_of_stream(std::string_view key) {
  constexpr size_t short_record_bytes = 19;
  constexpr size_t record_bytes = 28;
  return key.size() >= short_record_bytes && key.size() <= record_bytes
         && static_cast<uint8_t>(key.back()) >= 0x80;
}

/// The size that precedes the attributes of an item or index entry.
int64_t item_size_in_head(std::string_view head) {
  std::string_view value;
  if (!decode_head(head, value))
    return 0;
  byte_reader in{value};
  in.u8();
  in.varint();
  in.varint();
  // Other ports can store any value.
  return static_cast<int64_t>(std::min<uint64_t>(in.varint(), UINT32_MAX));
}

/// Other ports can store any key, and a name is shown to operators.
bool is_plain_table_name(std::string_view x) {
  constexpr size_t max_bytes = 255;
  return x.size() <= max_bytes && std::all_of(x.begin(), x.end(), [](char c) {
           return c > ' ' && c <= '~';
         });
}

} // namespace

table_tally::table_tally(byte_reader& in) {
  auto number = [&in] {
    return static_cast<int64_t>(in.varint());
  };
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& x = tables_[in.u32()];
    x = {number(), number(), number(), number(), std::string{in.bytes()}};
  }
}

void table_tally::write(byte_writer& out) const {
  out.varint(tables_.size());
  for (const auto& [id, x] : tables_) {
    out.u32(id);
    for (auto number : {x.heads, x.items, x.bytes, x.name_rows})
      out.varint(static_cast<uint64_t>(number));
    out.bytes(x.name);
  }
}

void table_tally::read_parts(byte_reader& in) {
  for (auto& [id, x] : tables_) {
    x.stream_heads = static_cast<int64_t>(in.varint());
    x.stream_bytes = static_cast<int64_t>(in.varint());
    for (auto n = in.varint(); n > 0 && in.ok(); --n) {
      auto& sums = x.parts[static_cast<uint32_t>(in.varint())];
      sums = {static_cast<int64_t>(in.varint()),
              static_cast<int64_t>(in.varint())};
    }
  }
}

void table_tally::write_parts(byte_writer& out) const {
  for (const auto& [id, x] : tables_) {
    out.varint(static_cast<uint64_t>(x.stream_heads));
    out.varint(static_cast<uint64_t>(x.stream_bytes));
    out.varint(x.parts.size());
    for (const auto& [part, sums] : x.parts)
      for (auto number : {int64_t{part}, sums.items, sums.bytes})
        out.varint(static_cast<uint64_t>(number));
  }
}

void table_tally::add_head(std::string_view key, std::string_view head,
                           int64_t bytes) {
  int64_t sign = bytes < 0 ? -1 : 1;
  if (auto table = table_id_after("{", key)) {
    if (is_key_of_stream(key))
      return add(*table, {sign, 0, bytes, 0, {}, {}, sign, bytes});
    auto part = part_of_table_key(key);
    add(*table, {sign, part == 0U ? sign : 0, bytes});
    if (part)
      add_to_part(*table, *part, {sign, sign * item_size_in_head(head)});
    return;
  }
  std::string_view record_key;
  if (key.rfind(table_name_prefix, 0) != 0 || !decode_head(head, record_key))
    return;
  auto name = key.substr(table_name_prefix.size());
  if (auto table = table_id_after(table_record_prefix, record_key);
      table && is_plain_table_name(name))
    add(*table, {0, 0, 0, sign, std::string{name}});
}

void table_tally::add_expiry(std::string_view key, int64_t bytes) {
  if (auto table = table_id_after("{", key))
    add(*table, {0, 0, bytes, 0, {}, {}, 0, is_key_of_stream(key) ? bytes : 0});
}

void table_tally::add(uint32_t table, const entry& change) {
  auto i = tables_.try_emplace(table).first;
  auto& x = i->second;
  for (auto field :
       {&entry::heads, &entry::items, &entry::bytes, &entry::name_rows,
        &entry::stream_heads, &entry::stream_bytes})
    x.*field = std::max<int64_t>(x.*field + change.*field, 0);
  if (change.name_rows > 0)
    x.name = change.name;
  else if (x.name_rows == 0)
    x.name.clear();
  if ((x.bytes == 0 && x.name_rows == 0) || tables_.size() > max_tallied_tables)
    tables_.erase(i);
}

void table_tally::add_to_part(uint32_t table, uint32_t part, part_sums change) {
  auto found = tables_.find(table);
  if (found == tables_.end())
    return;
  auto& parts = found->second.parts;
  auto& x = parts[part];
  x = {x.items + change.items, std::max<int64_t>(x.bytes + change.bytes, 0)};
  if (x.items <= 0 || parts.size() > max_tallied_parts)
    parts.erase(part);
}

table_tally::stream_size table_tally::own_streams(const entry& x,
                                                  uint64_t own) {
  auto all = static_cast<uint64_t>(std::min(x.stream_heads, x.heads));
  auto others = static_cast<uint64_t>(x.heads) - all;
  if (own <= others)
    return {};
  return {own - others,
          share_of(static_cast<uint64_t>(x.stream_bytes), own - others, all)};
}

table_tally::stream_size table_tally::size_of_streams(uint64_t keys) const {
  stream_size result;
  for (const auto& [id, x] : tables_) {
    auto own = std::min(static_cast<uint64_t>(x.heads), keys);
    keys -= own;
    auto streams = own_streams(x, own);
    result.heads += streams.heads;
    result.bytes += streams.bytes;
  }
  return result;
}

std::vector<table_size> table_tally::sizes(uint64_t keys) const {
  std::vector<table_size> result;
  result.reserve(tables_.size());
  for (const auto& [id, x] : tables_) {
    auto heads = static_cast<uint64_t>(x.heads);
    auto own = std::min(heads, keys);
    keys -= own;
    auto streams = own_streams(x, own);
    own -= streams.heads;
    heads -= own_streams(x, heads).heads;
    auto own_share = [own, heads](int64_t sum) {
      return own == 0 || sum < 0
               ? 0
               : share_of(static_cast<uint64_t>(sum), own, heads);
    };
    result.push_back({id,
                      std::min(static_cast<uint64_t>(x.items), own),
                      own_share(x.bytes - x.stream_bytes),
                      x.name,
                      {},
                      streams.bytes});
    for (const auto& [part, sums] : x.parts)
      result.back().parts.push_back(
        {part, own_share(sums.items), own_share(sums.bytes)});
  }
  return result;
}

} // namespace covey::core
