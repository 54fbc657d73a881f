#include "covey/core/leaderless/repair/slot_set.hpp"

#include <algorithm>

namespace covey::core {

slot_set slot_set::all() {
  slot_set result;
  result.words_.assign(word_count, UINT64_MAX);
  return result;
}

void slot_set::insert(uint16_t slot) {
  words_.resize(word_count);
  words_[slot / word_bits] |= uint64_t{1} << slot % word_bits;
}

void slot_set::insert(const slot_set& others) {
  words_.resize(std::max(words_.size(), others.words_.size()));
  for (size_t i = 0; i < others.words_.size(); ++i)
    words_[i] |= others.words_[i];
}

bool slot_set::intersect(const slot_set& others) {
  uint64_t removed = 0;
  uint64_t left = 0;
  for (size_t i = 0; i < words_.size(); ++i) {
    auto mask = others.empty() ? 0 : others.words_[i];
    removed |= words_[i] & ~mask;
    words_[i] &= mask;
    left |= words_[i];
  }
  if (left == 0)
    *this = {};
  return removed != 0;
}

uint32_t slot_set::find(uint32_t from, bool present) const {
  while (from < slot_count) {
    auto word = empty() ? 0 : words_[from / word_bits];
    auto rest = (present ? word : ~word) >> from % word_bits;
    if (rest != 0)
      return std::min(from + static_cast<uint32_t>(__builtin_ctzll(rest)),
                      slot_count);
    from += word_bits - from % word_bits;
  }
  return slot_count;
}

void slot_set::write(byte_writer& out) const {
  auto present = false;
  for (uint32_t from = 0; from < slot_count; present = !present) {
    auto end = find(from, !present);
    out.varint(end - from);
    from = end;
  }
}

std::optional<slot_set> slot_set::read(byte_reader& in) {
  slot_set result;
  uint64_t from = 0;
  for (uint32_t run = 0; from < slot_count; ++run) {
    auto length = in.varint();
    if (!in.ok() || length > slot_count - from || (length == 0 && run > 0))
      return std::nullopt;
    auto present = run % 2 == 1;
    if (present && length == slot_count)
      return all();
    for (auto slot = from; present && slot < from + length; ++slot)
      result.insert(static_cast<uint16_t>(slot));
    from += length;
  }
  return result;
}

} // namespace covey::core
