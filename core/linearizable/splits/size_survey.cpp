#include "covey/core/linearizable/splits/size_survey.hpp"

#include "covey/core/linearizable/place_spans.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr size_t max_surveyed_bytes = 2 << 20;
constexpr uint64_t min_size_percent = 10;
/// A run of keys has at most this share of the limit, or of the bytes so far.
constexpr uint64_t runs_per_partition = 256;

uint64_t split_size_of(const split_limits& x) {
  return uint64_t{x.max_mb} << 20;
}

/// False if there is no room for another row.
bool take_survey_room(row_count& room, std::string_view value) {
  if (room.rows == 0 || room.bytes == 0)
    return false;
  --room.rows;
  room.bytes -= std::min(room.bytes, value.size());
  return true;
}

} // namespace

size_survey::size_survey(leader_rows& rows, const owned_range& range)
  : rows_(rows), range_(range) {
  byte_reader in{rows_.reader().get(row_key::size).value_or("")};
  measurement x{in.u32(), in.u32(),    in.varint(),
                in.u32(), in.varint(), in.varint()};
  if (in.remaining() > 0)
    x.halving_key = in.bytes();
  if (in.done())
    last_ = x;
}

void size_survey::store() {
  const auto& x = last_.value();
  std::string row;
  byte_writer out{row};
  out.u32(x.end_slot);
  out.u32(x.generation);
  out.varint(x.bytes);
  out.u32(x.halving_slot);
  out.varint(x.written_since);
  out.varint(x.keys);
  if (!x.halving_key.empty())
    out.bytes(x.halving_key);
  rows_.put(row_key::size, std::move(row));
  unstored_bytes_ = 0;
}

void size_survey::follow(const split_limits& limits) {
  limits_ = limits;
  if (limits.is_automatic || (!last_ && !pass_))
    return;
  pass_.reset();
  last_.reset();
  rows_.put(row_key::size, std::nullopt);
}

void size_survey::note_written(size_t bytes) {
  if (pass_)
    pass_->result.written_since += bytes;
  if (!last_)
    return;
  last_->written_since += bytes;
  unstored_bytes_ += bytes;
  if (unstored_bytes_ >= split_size_of(limits_) / 64)
    store();
}

bool size_survey::is_current(const measurement& x) const {
  return x.end_slot == range_.state().slots.end
         && x.generation == rows_.totals().generation;
}

bool size_survey::has_shrunk(const measurement& x) const {
  return rows_.totals().keys < x.keys - x.keys / 4;
}

bool size_survey::has_work(const split_limits& limits) const {
  if (!limits.is_automatic || !range_.may_sweep() || range_.state().must_trim
      || rows_.is_damaged())
    return false;
  auto limit = split_size_of(limits);
  // The reading stays in proportion to the writes, even for a partition that
  // grows far beyond the limit.
  return pass_ || !last_ || !is_current(*last_)
         || (last_->bytes >= limit && has_shrunk(*last_))
         || (last_->bytes + last_->written_since >= limit
             && last_->written_since >= std::max(limit, last_->bytes) / 4);
}

void size_survey::read_heads(pass& x, row_count& room) {
  auto generation = x.result.generation;
  rows_.reader().scan(
    std::exchange(x.cursor, {}), x.end,
    [&](std::string_view row, std::string_view value) {
      // A run of keys can end only once the sizes of its collections are known.
      if ((x.is_ordered && !x.collections.empty())
          || !take_survey_room(room, value)) {
        x.cursor = row;
        return false;
      }
      auto slot = row_key::slot_of_head(row);
      auto run_bytes
        = std::max(split_size_of(limits_), x.result.bytes) / runs_per_partition;
      if (x.slots.empty() || x.slots.back().first != slot
          || (x.is_ordered && x.slots.back().second >= run_bytes))
        x.slots.emplace_back(slot, 0);
      x.slots.back().second += row.size() + value.size();
      x.result.bytes += row.size() + value.size();
      if (x.is_ordered) {
        x.last_keys.resize(x.slots.size());
        x.last_keys.back() = row_key::key_at(row_key::place_of_head(row))
                               .substr(0, max_boundary_bytes);
      }
      std::string_view unused;
      if (auto head = decode_head(value, unused); head && head->collection != 0)
        x.collections.emplace_back(
          row_key::elements(generation, head->collection), x.slots.size() - 1);
      return true;
    });
}

void size_survey::read_elements(pass& x, row_count& room) {
  auto from = std::exchange(x.collections.back().first, {});
  auto& next = x.collections.back().first;
  uint64_t bytes = 0;
  rows_.reader().scan(
    from,
    prefix_end(from.substr(0, row_key::kind_prefix_bytes + sizeof(uint64_t))),
    [&](std::string_view row, std::string_view value) {
      if (take_survey_room(room, value))
        bytes += row.size() + value.size();
      else
        next = row;
      return next.empty();
    });
  x.slots[x.collections.back().second].second += bytes;
  x.result.bytes += bytes;
  if (next.empty())
    x.collections.pop_back();
}

void size_survey::finish(pass& x) {
  key_weights runs;
  runs.reserve(x.last_keys.size());
  for (size_t i = 0; i < x.last_keys.size(); ++i)
    runs.emplace_back(std::move(x.last_keys[i]), x.slots[i].second);
  x.result.halving_key = core::halving_key(std::move(runs), min_size_percent);
  if (!x.is_ordered)
    x.result.halving_slot = core::halving_slot(x.slots, min_size_percent);
  last_ = x.result;
  pass_.reset();
  store();
}

size_t size_survey::advance(const split_settings& settings, size_t budget) {
  if (!has_work(limits_))
    return 0;
  auto generation = rows_.totals().generation;
  const auto& slots = range_.state().slots;
  auto places = places_of(slots, settings);
  if (!pass_ || !is_current(pass_->result))
    pass_ = pass{{slots.end, generation, 0, 0, 0, rows_.totals().keys},
                 row_key::head_at(generation, places.first),
                 row_key::head_at(generation, places.end),
                 settings.is_ordered};
  auto& x = *pass_;
  row_count room{budget, max_surveyed_bytes};
  while (room.rows > 0 && room.bytes > 0) {
    if (!x.collections.empty()) {
      read_elements(x, room);
    } else if (!x.cursor.empty()) {
      read_heads(x, room);
    } else {
      finish(x);
      break;
    }
  }
  return budget - room.rows;
}

uint64_t size_survey::bytes() const {
  return last_ && is_current(*last_) && !has_shrunk(*last_) ? last_->bytes : 0;
}

split_advice size_survey::advice() const {
  return last_ && bytes() >= split_size_of(limits_)
           ? split_advice{last_->halving_slot, last_->halving_key}
           : split_advice{};
}

} // namespace covey::core
