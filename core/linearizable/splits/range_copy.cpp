#include "covey/core/linearizable/splits/range_copy.hpp"

#include "covey/core/linearizable/place_spans.hpp"

namespace covey::core {

namespace {

/// Counted for each row, so that limits on bytes also bound work and memory.
constexpr size_t copied_row_overhead = 100;
/// Of the keys that wait to be copied again. Their values stay in the rows.
constexpr size_t max_changed_rows = 250'000;
/// One operation may write 128 MB.
constexpr size_t max_changed_bytes = 256 << 20;

/// They take about 40 MB. Further collections are copied although they stay.
constexpr size_t max_staying_collections = 1'000'000;

std::string kind_prefix(const std::string& row) {
  return row.substr(0, row_key::kind_prefix_bytes);
}

} // namespace

range_copy::range_copy(leader_rows& rows, const execution_context& context,
                       raft::planted_bug planted)
  : rows_(rows), places_(places_after_split(context.split)),
    hash_tags_(context.hash_tags), is_ordered_(context.split.is_ordered),
    planted_(planted), generation_(rows.totals().generation),
    sections_{kind_prefix(row_key::head(generation_, 0, {})),
              kind_prefix(row_key::elements(generation_, 0)),
              kind_prefix(row_key::expiry(generation_, 0, {})),
              std::string{row_key::garbage} + row_key::data(generation_),
              std::string{row_key::requests}},
    cursor_(sections_.front()) {
  rows_.set_observer([this](std::string_view row, const auto& value) {
    note_change(row, value);
  });
  // The scan still finds the rows of a drop that is not applied yet.
  rows_.reader().scan(row_key::drop, prefix_end(std::string{row_key::drop}),
                      [this](std::string_view row, std::string_view) {
                        note_drop(row.substr(1));
                        return true;
                      });
}

range_copy::~range_copy() {
  rows_.set_observer(nullptr);
}

bool range_copy::is_key_in_range(std::string_view row) const {
  return row_key::is_head(row) && places_.has(row_key::place_of_head(row));
}

bool range_copy::is_foreign_expiry(std::string_view row) const {
  constexpr auto key_offset = row_key::kind_prefix_bytes + sizeof(uint64_t);
  if (!row_key::is_expiry(row))
    return false;
  auto key = row.substr(std::min(key_offset, row.size()));
  return !places_.has(
    row_key::place(is_ordered_ ? 0 : slot_of(key, hash_tags_), key));
}

bool range_copy::is_staying_element(std::string_view row) const {
  const auto& elements = sections_[1];
  return !staying_.empty() && row.substr(0, elements.size()) == elements
         && staying_.count(byte_reader{row.substr(elements.size())}.u64()) != 0;
}

void range_copy::note_head(std::string_view row, std::string_view value,
                           bool is_scanned) {
  std::string_view unused;
  auto head = row_key::is_head(row) ? decode_head(value, unused) : std::nullopt;
  if (!head || head->collection == 0)
    return;
  if (!is_key_in_range(row)) {
    if (is_scanned && staying_.size() < max_staying_collections)
      staying_.insert(head->collection);
  } else if (staying_.erase(head->collection) != 0 && section_ > 0) {
    key_span rows{row_key::elements(generation_, head->collection),
                  row_key::elements(generation_, head->collection + 1)};
    // Changes of the rows ahead of the scan are not noted.
    if (!is_behind_scan(rows.end))
      rows.end = cursor_;
    if (rows.first < rows.end)
      missed_.push_back(std::move(rows));
  }
}

size_t range_copy::add_missed_rows(std::string& effects, size_t max_bytes) {
  size_t bytes = 0;
  while (!missed_.empty() && bytes < max_bytes) {
    auto& rest = missed_.front();
    rows_.reader().scan(std::exchange(rest.first, {}), rest.end,
                        [&](std::string_view row, std::string_view value) {
                          if (bytes >= max_bytes) {
                            rest.first = row;
                            return false;
                          }
                          append_effect(effects, row, value);
                          bytes
                            += copied_row_overhead + row.size() + value.size();
                          return true;
                        });
    if (rest.first.empty())
      missed_.pop_front();
  }
  return bytes;
}

bool range_copy::is_copied(std::string_view row, std::string_view value) const {
  if (!row_key::is_head(row) || is_key_in_range(row))
    return !is_foreign_expiry(row) && !is_staying_element(row);
  std::string_view unused;
  auto head = decode_head(value, unused);
  return head && head->collection != 0;
}

bool range_copy::is_behind_scan(std::string_view row) const {
  for (size_t i = 0; i < sections_.size(); ++i)
    if (row.substr(0, sections_[i].size()) == sections_[i])
      return i < section_ || (i == section_ && row < cursor_);
  return false;
}

void range_copy::note_drop(std::string_view prefix) {
  auto row = std::string{row_key::garbage}.append(prefix);
  if (auto bytes = copied_row_overhead + row.size();
      prefix.rfind(row_key::data(generation_), 0) == 0
      && changed_.emplace(row, bytes).second)
    changed_bytes_ += bytes;
}

void range_copy::note_change(std::string_view row,
                             const std::optional<std::string>& value) {
  if (row.front() == row_key::drop.front())
    return note_drop(row.substr(1));
  // The target lets request IDs expire, and sweeps its garbage, by itself.
  auto is_forgotten = !value
                      && (row.front() == row_key::requests.front()
                          || row.front() == row_key::garbage.front());
  if (has_overflowed_ || is_forgotten || !is_behind_scan(row)
      || is_foreign_expiry(row) || is_staying_element(row)
      || is_planted(planted_, raft::planted_bug::drop_changes_in_split))
    return;
  if (value)
    note_head(row, *value, false);
  if (is_key_in_range(row)) {
    keys_ += value ? 1 : 0;
    keys_ -= rows_.reader().get(row) ? 1 : 0;
  }
  auto bytes = copied_row_overhead + row.size()
               + (value && is_copied(row, *value) ? value->size() : 0);
  changed_bytes_ += bytes;
  changed_bytes_ -= std::exchange(changed_[std::string{row}], bytes);
  if (changed_.size() > max_changed_rows
      || changed_bytes_ > max_changed_bytes) {
    has_overflowed_ = true;
    changed_.clear();
    changed_bytes_ = 0;
  }
}

void range_copy::add_changes(std::string& effects, size_t max_bytes) {
  for (size_t bytes = 0; !changed_.empty() && bytes < max_bytes;) {
    auto x = changed_.extract(changed_.begin());
    auto value = x.key().front() == row_key::garbage.front()
                   ? std::optional{std::string_view{}}
                   : rows_.reader().get(x.key());
    append_effect(effects, x.key(),
                  value && is_copied(x.key(), *value) ? value : std::nullopt);
    bytes += x.mapped();
    changed_bytes_ -= x.mapped();
  }
}

size_t range_copy::add_page(std::string& effects, size_t max_bytes) {
  auto bytes = add_missed_rows(effects, max_bytes);
  size_t overhead = 0;
  while (section_ < sections_.size()) {
    rows_.reader().scan(std::exchange(cursor_, {}),
                        prefix_end(sections_[section_]),
                        [&](std::string_view row, std::string_view value) {
                          if (bytes + overhead >= max_bytes) {
                            cursor_ = row;
                            return false;
                          }
                          note_head(row, value, true);
                          if (is_copied(row, value))
                            append_effect(effects, row, value);
                          keys_ += is_key_in_range(row) ? 1 : 0;
                          bytes += row.size() + value.size();
                          overhead += copied_row_overhead;
                          return true;
                        });
    if (!cursor_.empty())
      break;
    if (++section_ < sections_.size())
      cursor_ = sections_[section_];
  }
  return bytes;
}

} // namespace covey::core
