#include "covey/core/split/size_survey.hpp"

#include "covey/core/split/halving_slot.hpp"

namespace covey::core {

namespace {

constexpr size_t max_surveyed_bytes = 2 << 20;
constexpr uint64_t min_size_percent = 10;

uint64_t split_size_of(const split_limits& x) {
  return uint64_t{x.max_mb} << 20;
}

} // namespace

size_survey::size_survey(leader_rows& rows, const owned_range& range)
  : rows_(rows), range_(range) {
  byte_reader in{rows_.reader().get(row_key::size).value_or("")};
  measurement x{in.u32(), in.u32(), in.varint(), in.u32(), in.varint()};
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

bool size_survey::has_work(const split_limits& limits) const {
  if (!limits.is_automatic || !range_.may_sweep() || range_.state().must_trim
      || rows_.is_damaged())
    return false;
  auto limit = split_size_of(limits);
  return pass_ || !last_ || !is_current(*last_)
         || (last_->bytes + last_->written_since >= limit
             && last_->written_since >= limit / 4);
}

void size_survey::pass::add(std::string_view row, std::string_view value) {
  if (!row_key::is_head(row)) {
    element_bytes += row.size() + value.size();
    return;
  }
  auto slot = row_key::slot_of_head(row);
  if (slots.empty() || slots.back().slot != slot)
    slots.push_back({slot});
  slots.back().bytes += row.size() + value.size();
  std::string_view unused;
  if (auto head = decode_head(value, unused))
    // The size of a string in pieces is its length.
    slots.back().elements
      += head->has_pieces() ? 1 + head->size / 64 : head->size;
}

void size_survey::pass::finish() {
  uint64_t elements = 0;
  for (const auto& x : slots)
    elements += x.elements;
  auto bytes_per_element = element_bytes / std::max<uint64_t>(elements, 1);
  slot_weights weights;
  for (const auto& x : slots)
    result.bytes
      += weights.emplace_back(x.slot, x.bytes + x.elements * bytes_per_element)
           .second;
  result.halving_slot = core::halving_slot(weights, min_size_percent);
}

size_t size_survey::advance(size_t budget) {
  if (!has_work(limits_))
    return 0;
  auto generation = rows_.totals().generation;
  auto end_slot = range_.state().slots.end;
  if (!pass_ || !is_current(pass_->result))
    pass_ = pass{{end_slot, generation}, row_key::elements(generation, 0)};
  auto& x = *pass_;
  size_t rows = 0;
  size_t bytes = 0;
  rows_.reader().scan(std::exchange(x.cursor, {}),
                      row_key::head(generation, end_slot, {}),
                      [&](std::string_view row, std::string_view value) {
                        if (rows >= budget || bytes >= max_surveyed_bytes) {
                          x.cursor = row;
                          return false;
                        }
                        x.add(row, value);
                        ++rows;
                        bytes += value.size();
                        return true;
                      });
  if (x.cursor.empty()) {
    x.finish();
    last_ = x.result;
    pass_.reset();
    store();
  }
  return rows;
}

uint32_t size_survey::advice() const {
  return last_ && is_current(*last_) && last_->bytes >= split_size_of(limits_)
           ? last_->halving_slot
           : 0;
}

} // namespace covey::core
