#include "covey/core/linearizable/rows/lists/list_positions.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core::lists {

bool list_positions::decode(std::string_view value, uint64_t size) {
  byte_reader in{value};
  first_ = in.u64();
  // See `apply_patch`.
  if (in.remaining() > 0)
    in.u64();
  for (uint64_t index = 0; in.ok() && in.remaining() > 0;) {
    auto length = in.varint();
    if (length == 0 || length >= size - index)
      return false;
    index += length;
    gaps_.push_back({index, in.varint()});
  }
  return in.done();
}

std::string list_positions::encode() const {
  std::string result;
  byte_writer out{result};
  out.u64(first_);
  if (!gaps_.empty())
    out.u64(0);
  uint64_t index = 0;
  for (const auto& x : gaps_) {
    out.varint(x.index - index);
    out.varint(x.size);
    index = x.index;
  }
  return result;
}

uint64_t list_positions::at(uint64_t index) const {
  auto result = first_ + index;
  for (const auto& x : gaps_) {
    if (x.index > index)
      break;
    result += x.size;
  }
  return result;
}

uint64_t list_positions::gap_before(uint64_t index) const {
  return at(index) - at(index - 1) - 1;
}

list_positions::run list_positions::run_around(uint64_t index,
                                               uint64_t size) const {
  run result{0, size};
  for (const auto& x : gaps_) {
    if (x.index > index)
      return {result.begin, x.index};
    result.begin = x.index;
  }
  return result;
}

list_positions::run list_positions::shortest_run(uint64_t size) const {
  auto result = run_around(0, size);
  for (const auto& x : gaps_)
    if (auto next = run_around(x.index, size);
        next.end - next.begin < result.end - result.begin)
      result = next;
  return result;
}

void list_positions::widen(uint64_t index, int64_t distance) {
  if (index == 0) {
    first_ += static_cast<uint64_t>(distance);
    return;
  }
  auto i = std::find_if(gaps_.begin(), gaps_.end(), [index](const gap& x) {
    return x.index >= index;
  });
  if (i == gaps_.end() || i->index != index)
    i = gaps_.insert(i, {index, 0});
  i->size += static_cast<uint64_t>(distance);
  if (i->size == 0)
    gaps_.erase(i);
}

void list_positions::slide(run x, int64_t distance, uint64_t size) {
  widen(x.begin, distance);
  if (x.end < size)
    widen(x.end, -distance);
}

void list_positions::insert(uint64_t index) {
  auto takes_gap = index == 0 || gap_before(index) != 0;
  for (auto& x : gaps_)
    x.index += x.index >= index ? 1 : 0;
  if (takes_gap)
    widen(index == 0 ? 0 : index + 1, -1);
}

void list_positions::erase(uint64_t index) {
  auto following = static_cast<int64_t>(gap_before(index + 1));
  widen(index + 1, -following);
  for (auto& x : gaps_)
    x.index -= x.index > index ? 1 : 0;
  widen(index, following + 1);
}

void list_positions::keep(run x) {
  first_ = at(x.begin);
  gaps_.erase(std::remove_if(gaps_.begin(), gaps_.end(),
                             [x](const gap& g) {
                               return g.index <= x.begin || g.index >= x.end;
                             }),
              gaps_.end());
  for (auto& g : gaps_)
    g.index -= x.begin;
}

} // namespace covey::core::lists
