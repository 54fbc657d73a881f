#include "covey/storage/partitions/row_buffer.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/runs/compaction_policy.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace covey::storage {

namespace {

/// A larger memtable would take too long to write out when the node stops.
constexpr uint64_t max_borrowing_bytes = 64 << 20;

/// The newest version of each row of two memtables, within a range.
template <bool IsBackwards>
class buffered_range {
public:
  buffered_range(const memtable& active, uint64_t snapshot,
                 const memtable* frozen, std::string_view from,
                 std::string_view to)
    : from_(from), to_(to) {
    auto start = IsBackwards ? to : from;
    inputs_[0].reader.emplace(active, start, snapshot);
    if (frozen != nullptr)
      inputs_[1].reader.emplace(*frozen, start);
    for (auto& x : inputs_)
      advance(x);
  }

  /// In the order of the scan.
  static bool precedes(std::string_view x, std::string_view y) {
    return IsBackwards ? y < x : x < y;
  }
  status scan_table(session& table, const row_view::visitor& visit) const {
    return IsBackwards
             ? table.scan_backwards(partition_rows_table, from_, to_, visit)
             : table.scan(partition_rows_table, from_, to_, visit);
  }

  /// Null at the end.
  const packed_row* front() const {
    const auto& [newer, older] = inputs_;
    if (newer.reader
        && (!older.reader || !precedes(older.row.key, newer.row.key)))
      return &newer.row;
    return older.reader ? &older.row : nullptr;
  }
  /// There must be a row.
  packed_row pop() {
    auto result = *front();
    for (auto& x : inputs_)
      if (x.reader && x.row.key == result.key)
        advance(x);
    return result;
  }

private:
  struct input {
    /// Empty at the end.
    std::optional<memtable::reader> reader;
    packed_row row;
  };

  void advance(input& x) const {
    if (!x.reader)
      return;
    auto has_row = IsBackwards ? x.reader->previous(x.row) && x.row.key >= from_
                               : x.reader->next(x.row) && x.row.key < to_;
    if (!has_row)
      x.reader.reset();
  }

  std::string_view from_;
  std::string_view to_;
  std::array<input, 2> inputs_;
};

template <bool IsBackwards>
status scan_merged(buffered_range<IsBackwards> buffered, session& table,
                   const row_view::visitor& visit) {
  if (buffered.front() == nullptr)
    return buffered.scan_table(table, visit);
  struct merger {
    buffered_range<IsBackwards>& rows;
    const row_view::visitor& visit;
    bool goes_on = true;

    void visit_next() {
      auto row = rows.pop();
      goes_on = row.deleted || visit(row.key, row.value);
    }
    void visit_before(std::string_view end) {
      while (goes_on && rows.front() != nullptr
             && rows.precedes(rows.front()->key, end))
        visit_next();
    }
  } x{buffered, visit};
  auto result = buffered.scan_table(
    table, [&x](std::string_view key, std::string_view value) {
      x.visit_before(key);
      if (x.goes_on && x.rows.front() != nullptr && x.rows.front()->key == key)
        x.visit_next();
      else if (x.goes_on)
        x.goes_on = x.visit(key, value);
      return x.goes_on;
    });
  while (result == status::ok && x.goes_on && buffered.front() != nullptr)
    x.visit_next();
  return result;
}

/// The dropped range of either memtable that a scan reaches first.
template <bool IsBackwards>
std::optional<dropped_range>
next_drop(const memtable& active, uint64_t snapshot, const memtable* frozen,
          std::string_view from, std::string_view to) {
  auto find
    = IsBackwards ? &memtable_drops::last_in : &memtable_drops::first_in;
  auto newer = (active.drops.*find)(from, to, snapshot);
  auto older = frozen != nullptr
                 ? (frozen->drops.*find)(from, to, memtable::uncommitted)
                 : std::nullopt;
  if (!newer || !older)
    return newer ? newer : older;
  return (IsBackwards ? newer->to > older->to : newer->from < older->from)
           ? newer
           : older;
}

} // namespace

status row_view::get(session& table, std::string_view key, std::string& buffer,
                     std::string_view& value) const {
  auto hashed = with_hash(key);
  auto row = find_in_memory(hashed, buffer);
  if (!row)
    return get_from_table(table, hashed, value);
  value = row->value;
  return row->deleted ? status::not_found : status::ok;
}

std::optional<packed_row> row_view::find_in_memory(const hashed_key& key,
                                                   std::string& buffer) const {
  auto row = active_->find(key, snapshot_);
  if (!row && frozen_)
    row = frozen_->find(key, memtable::uncommitted);
  if (!row && cache_->find(key, buffer))
    row = packed_row{key.bytes, buffer, buffer.empty()};
  return row;
}

status row_view::get_from_table(session& table, const hashed_key& key,
                                std::string_view& value) const {
  auto result = table.get(partition_rows_table, key.bytes, value);
  if (result == status::not_found)
    cache_->keep(key, "", era_);
  else if (result == status::ok && !value.empty())
    cache_->keep(key, value, era_);
  return result;
}

template <bool IsBackwards>
status row_view::scan_kept(session& table, std::string_view from,
                           std::string_view to, const visitor& visit) const {
  auto scan_part
    = [&](std::string_view first, std::string_view end, const visitor& f) {
        return scan_merged<IsBackwards>(
          {*active_, snapshot_, frozen_.get(), first, end}, table, f);
      };
  if (active_->drops.empty() && (!frozen_ || frozen_->drops.empty()))
    return scan_part(from, to, visit);
  auto goes_on = true;
  const visitor watch = [&](std::string_view key, std::string_view value) {
    return goes_on = visit(key, value);
  };
  // The visitor may change what the arguments refer to.
  std::string first{from};
  std::string end{to};
  auto result = status::ok;
  while (goes_on && result == status::ok && first < end) {
    auto gap
      = next_drop<IsBackwards>(*active_, snapshot_, frozen_.get(), first, end);
    if (!gap)
      return scan_part(first, end, visit);
    if (IsBackwards ? gap->to < end : first < gap->from)
      result = scan_part(IsBackwards ? gap->to : first,
                         IsBackwards ? end : gap->from, watch);
    (IsBackwards ? end : first) = IsBackwards ? gap->from : gap->to;
  }
  return result;
}

status row_view::scan(session& table, std::string_view from,
                      std::string_view to, const visitor& visit) const {
  return scan_kept<false>(table, from, to, visit);
}

status row_view::scan_backwards(session& table, std::string_view from,
                                std::string_view to,
                                const visitor& visit) const {
  return scan_kept<true>(table, from, to, visit);
}

row_buffer::row_buffer(uint64_t memtable_bytes,
                       std::shared_ptr<row_memory> node)
  : node_(std::move(node)), min_limit_(memtable_bytes), limit_(memtable_bytes),
    active_(std::make_shared<memtable>(limit_)),
    cache_(std::make_shared<shared_row_cache>(node_)) {}

row_buffer::~row_buffer() {
  cache_->close();
  node_->resize_memtable(reported_bytes_, 0);
}

void row_buffer::share_memory() {
  // What the frozen memtable has borrowed is not free yet.
  auto bytes
    = active_->bytes()
      + (frozen_ ? std::max(frozen_->bytes(), min_limit_) - min_limit_ : 0);
  if (bytes != reported_bytes_)
    node_->resize_memtable(std::exchange(reported_bytes_, bytes), bytes);
  auto room = std::min(node_->memtable_room(bytes), max_borrowing_bytes);
  // During a write-out, a limit below the memtable's size would stop writes
  // without slowing them down first.
  auto least = frozen_ ? std::min(limit_, 2 * active_->bytes()) : 0;
  limit_ = std::max({min_limit_, room, least});
}

row_view row_buffer::view() const {
  row_view result;
  result.active_ = active_;
  result.snapshot_ = active_->commits();
  result.frozen_ = frozen_;
  result.cache_ = cache_;
  result.era_ = era_;
  return result;
}

write_pace row_buffer::pace() const {
  auto fill
    = static_cast<double>(active_->bytes()) / static_cast<double>(limit_);
  auto rate = core::runs::write_rate(0, fill, frozen_ || is_full());
  return {rate.value_or(0), rate == 0};
}

void row_buffer::freeze() {
  COVEY_CHECK(frozen_ == nullptr);
  auto expected_bytes = std::clamp(2 * active_->bytes(), min_limit_, limit_);
  frozen_ = std::exchange(active_, std::make_shared<memtable>(expected_bytes));
  era_ = cache_->begin_era();
}

} // namespace covey::storage
