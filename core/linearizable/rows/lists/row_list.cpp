#include "covey/core/linearizable/rows/lists/row_list.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core::lists {

namespace {

// DO NOT CHANGE: both are stored.
constexpr uint8_t element_tag = 0x80;
/// Precedes each element, because a row must not be empty.
constexpr char element_format = 0;

} // namespace

row_list::row_list(database& db, const std::optional<key_head>& head)
  : db_(db), head_(head ? *head : db.new_collection(value_kind::list)) {
  if (head_.size == 0)
    return;
  byte_reader in{head_.value};
  first_ = in.u64();
  // See `apply_patch`.
  if (in.remaining() == sizeof(uint64_t))
    in.u64();
  if (!in.done())
    db_.fail_damaged();
}

std::string row_list::row_at(uint64_t index) const {
  return row_key::numbered(db_.rows_of(head_, element_tag), first_ + index);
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
  if (count >= min_scanned)
    db_.scan_rows(row_at(first), row_at(first + count),
                  [&](std::string_view key, std::string_view row) {
                    byte_reader position{key.substr(key.size() - 8)};
                    return position.u64() == first_ + next
                           && step(element_in(row));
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

void row_list::move(uint64_t from, uint64_t to) {
  set(to, at(from));
}

void row_list::push(side to, std::string_view value) {
  insert(to == side::left ? 0 : size(), value);
}

void row_list::drop(side from, uint64_t count) {
  for (uint64_t i = 0; i < count && ok(); ++i)
    db_.put_row(row_at(from == side::left ? i : size() - 1 - i), std::nullopt);
  first_ += from == side::left ? count : 0;
  head_.size -= count;
}

std::string row_list::pop(side from) {
  std::string result{at(from == side::left ? 0 : size() - 1)};
  drop(from, 1);
  return result;
}

void row_list::insert(uint64_t index, std::string_view value) {
  if (index < size() - index) {
    --first_;
    for (uint64_t i = 0; i < index && ok(); ++i)
      move(i + 1, i);
  } else {
    for (auto i = size(); i > index && ok(); --i)
      move(i - 1, i);
  }
  ++head_.size;
  set(index, value);
}

void row_list::erase(const std::vector<uint64_t>& indexes) {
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
      move(i - 1, i - 1 + (longest - run));
  for (auto run = longest + 1; run <= indexes.size(); ++run)
    for (auto i = begin_of(run); i < end_of(run) && ok(); ++i)
      move(i, i - (run - longest));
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
  first_ = kept.first_;
}

void row_list::move_ends(uint64_t shift, uint64_t count) {
  auto first = first_ + shift;
  auto end = first_ + size();
  drop(side::left, std::clamp(first, first_, end) - first_);
  drop(side::right, end - std::clamp(first + count, first_, end));
  if (size() == 0)
    first_ = first;
  while (first_ > first && ok())
    push(side::left, {});
  while (size() < count && ok())
    push(side::right, {});
}

key_head row_list::head() const {
  auto result = head_;
  result.value = row_key::numbered({}, first_);
  return result;
}

void row_list::save(std::string_view key, const std::optional<key_head>& old) {
  if (size() > 0)
    db_.store(key, head(), old);
  else if (old)
    db_.remove(key, *old, old->collection == head_.collection);
}

} // namespace covey::core::lists
