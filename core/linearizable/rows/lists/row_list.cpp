#include "covey/core/linearizable/rows/lists/row_list.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core::lists {

namespace {

// DO NOT CHANGE: both are stored.
constexpr uint8_t element_tag = 0x80;
/// Precedes each element, because a row must not be empty.
constexpr char element_format = 0;

/// Every write of the list logs them.
constexpr size_t max_gaps = 32;
/// The unused positions at an end, half of which a new gap takes.
constexpr uint64_t room_at_end = uint64_t{1} << 25;

} // namespace

row_list::row_list(database& db, const std::optional<key_head>& head)
  : db_(db), head_(head ? *head : db.new_collection(value_kind::list)) {
  if (head_.size != 0 && !positions_.decode(head_.value, head_.size))
    db_.fail_damaged();
}

std::string row_list::row_at(uint64_t index) const {
  return row_key::numbered(db_.rows_of(head_, element_tag),
                           positions_.at(index));
}

std::string_view row_list::element_in(std::string_view row) {
  if (!row.empty() && row.front() == element_format)
    return row.substr(1);
  db_.fail_damaged();
  return {};
}

std::string_view row_list::at(uint64_t index) {
  return element_in(db_.get_row(row_at(index)).value_or(""));
}

void row_list::read(
  uint64_t first, uint64_t count,
  const std::function<bool(uint64_t, std::string_view)>& visit) {
  // A scan is cheaper per row, but may have to skip recently deleted rows.
  constexpr uint64_t min_scanned = 256;
  auto next = first;
  auto goes_on = count > 0;
  auto step = [&](std::string_view element) {
    goes_on = visit(next, element) && ++next < first + count;
    return goes_on;
  };
  auto expected = positions_.at(first);
  if (count >= min_scanned)
    db_.scan_rows(row_at(first), row_at(first + count),
                  [&](std::string_view key, std::string_view row) {
                    // Under a pin, a row that was added later is empty.
                    if (row.empty())
                      return true;
                    auto position
                      = byte_reader{key.substr(key.size() - 8)}.u64();
                    if (position != expected)
                      expected = positions_.at(next);
                    return position == expected++ && step(element_in(row));
                  });
  // After a scan, this only reports a missing row.
  while (goes_on && ok())
    step(at(next));
}

std::vector<uint64_t> row_list::find(std::string_view value, side from,
                                     uint64_t wanted, uint64_t searched) {
  std::vector<uint64_t> result;
  auto compare = [&](uint64_t index, std::string_view element) {
    if (element == value)
      result.push_back(index);
    return result.size() < wanted;
  };
  auto count = std::min(searched, size());
  if (from == side::left) {
    read(0, count, compare);
    return result;
  }
  for (auto end = size(); end > size() - count && ok(); --end)
    if (!compare(end - 1, at(end - 1)))
      break;
  return result;
}

void row_list::set(uint64_t index, std::string_view value) {
  db_.put_row(row_at(index), std::string(1, element_format).append(value));
}

void row_list::push(side to, std::string_view value) {
  insert(to == side::left ? 0 : size(), value);
}

void row_list::drop(side from, uint64_t count) {
  for (uint64_t i = 0; i < count && ok(); ++i)
    db_.put_row(row_at(from == side::left ? i : size() - 1 - i), std::nullopt);
  if (from == side::left)
    positions_.keep({count, size()});
  else
    positions_.keep({0, size() - count});
  head_.size -= count;
}

std::string row_list::pop(side from) {
  std::string result{at(from == side::left ? 0 : size() - 1)};
  drop(from, 1);
  return result;
}

uint64_t row_list::max_moved() const {
  constexpr uint64_t min_moved = 16;
  // The patches of a change feed name elements by consecutive positions.
  const auto& context = db_.context();
  if (!context.features.has(feature::list_gaps) || context.feed.is_on())
    return UINT64_MAX;
  return std::max(min_moved, size() / (2 * max_gaps));
}

void row_list::slide(list_positions::run x, int64_t distance) {
  auto prefix = db_.rows_of(head_, element_tag);
  auto first = positions_.at(x.begin);
  auto count = x.end - x.begin;
  auto vacated
    = std::min<uint64_t>(count, static_cast<uint64_t>(std::abs(distance)));
  // The element at the front of the movement goes first.
  for (uint64_t i = 0; i < count && ok(); ++i) {
    auto from = first + (distance < 0 ? i : count - 1 - i);
    auto key = row_key::numbered(prefix, from);
    std::string row{db_.get_row(key).value_or("")};
    element_in(row);
    db_.put_row(
      row_key::numbered(prefix, from + static_cast<uint64_t>(distance)),
      std::move(row));
    if (i >= count - vacated)
      db_.put_row(key, std::nullopt);
  }
  positions_.slide(x, distance, size());
}

void row_list::open_gap(uint64_t index) {
  auto [begin, end] = positions_.run_around(index, size());
  auto goes_left = index - begin < end - index;
  auto border = goes_left ? begin : end;
  auto room = border == 0 || border == size() ? room_at_end
                                              : positions_.gap_before(border);
  // A long move leaves room here, so that the next one nearby is short.
  auto is_long = std::min(index - begin, end - index) > max_moved();
  auto distance = static_cast<int64_t>(is_long ? (room + 1) / 2 : 1);
  if (goes_left)
    slide({begin, index}, -distance);
  else
    slide({index, end}, distance);
}

void row_list::limit_gaps() {
  while (positions_.gaps() > max_gaps) {
    auto x = positions_.shortest_run(size());
    slide(x, x.begin == 0
               ? static_cast<int64_t>(positions_.gap_before(x.end))
               : -static_cast<int64_t>(positions_.gap_before(x.begin)));
  }
}

void row_list::insert(uint64_t index, std::string_view value) {
  if (index != 0 && index != size() && positions_.gap_before(index) == 0)
    open_gap(index);
  if (index != size())
    positions_.insert(index);
  ++head_.size;
  set(index, value);
  limit_gaps();
}

void row_list::erase_one(uint64_t index) {
  if (index == 0 || index == size() - 1)
    return drop(index == 0 ? side::left : side::right, 1);
  db_.put_row(row_at(index), std::nullopt);
  positions_.erase(index);
  --head_.size;
  auto left = positions_.run_around(index - 1, size());
  auto right = positions_.run_around(index, size());
  auto before = index - left.begin;
  auto after = right.end - index;
  if (positions_.gap_before(index) == 1
      && std::min(before, after) <= max_moved())
    slide(before < after ? left : right, before < after ? 1 : -1);
  limit_gaps();
}

void row_list::erase(const std::vector<uint64_t>& indexes) {
  if (indexes.size() > (max_moved() == UINT64_MAX ? 1 : max_gaps / 2))
    return compact(indexes);
  for (auto i = indexes.rbegin(); i != indexes.rend(); ++i)
    erase_one(*i);
}

void row_list::compact(const std::vector<uint64_t>& indexes) {
  // Run n is the elements between indexes[n - 1] and indexes[n].
  auto begin_of = [&](size_t run) {
    return run == 0 ? 0 : indexes[run - 1] + 1;
  };
  auto end_of = [&](size_t run) {
    return run == indexes.size() ? size() : indexes[run];
  };
  size_t longest = 0;
  for (size_t run = 1; run <= indexes.size(); ++run)
    if (end_of(run) - begin_of(run) > end_of(longest) - begin_of(longest))
      longest = run;
  for (auto run = longest; run-- > 0;)
    for (auto i = end_of(run); i > begin_of(run) && ok(); --i)
      set(i - 1 + (longest - run), at(i - 1));
  for (auto run = longest + 1; run <= indexes.size(); ++run)
    for (auto i = begin_of(run); i < end_of(run) && ok(); ++i)
      set(i - (run - longest), at(i));
  drop(side::left, longest);
  drop(side::right, indexes.size() - longest);
}

bool row_list::is_cheaper_to_copy(uint64_t first, uint64_t count) {
  constexpr uint64_t min_removed = 1000;
  // Copying an element costs two deletes, and one more per this many bytes.
  constexpr uint64_t bytes_per_delete = 64;
  auto removed = size() - count;
  if (removed < min_removed || count >= removed)
    return false;
  // So many deletes would not fit in one operation.
  if (removed + min_removed > db_.context().limits.rows_written)
    return true;
  auto cost = 2 * count;
  for (uint64_t i = 0; i < count && cost < removed && ok(); ++i)
    cost += at(first + i).size() / bytes_per_delete;
  return cost < removed;
}

void row_list::trim(uint64_t first, uint64_t count) {
  if (!is_cheaper_to_copy(first, count)) {
    drop(side::left, first);
    drop(side::right, size() - count);
    return;
  }
  // `save` leaves the old collection to the sweeper.
  row_list kept{db_, std::nullopt};
  for (uint64_t i = 0; i < count && ok(); ++i)
    kept.push(side::right, at(first + i));
  head_.collection = kept.head_.collection;
  head_.size = count;
  positions_ = kept.positions_;
}

void row_list::move_ends(uint64_t shift, uint64_t count) {
  auto grows = static_cast<int64_t>(shift) < 0;
  auto added = grows ? std::min(0 - shift, count) : 0;
  drop(side::left, grows ? 0 : std::min(shift, size()));
  drop(side::right, size() - std::min(size(), count - added));
  for (; added > 0 && ok(); --added)
    push(side::left, {});
  while (size() < count && ok())
    push(side::right, {});
}

key_head row_list::head() const {
  auto result = head_;
  result.value = positions_.encode();
  return result;
}

void row_list::save(std::string_view key, const std::optional<key_head>& old) {
  if (size() > 0)
    db_.store(key, head(), old);
  else if (old)
    db_.remove(key, *old, old->collection == head_.collection);
}

} // namespace covey::core::lists
