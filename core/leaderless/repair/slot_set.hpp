// A set of slots.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace covey::core {

/// A bitmap of 2 KB. An empty set takes no memory.
class slot_set {
public:
  static slot_set all();

  bool empty() const {
    return words_.empty();
  }
  bool contains(uint16_t slot) const {
    return !empty() && (words_[slot / word_bits] >> slot % word_bits & 1) != 0;
  }
  /// `slot` is below slot_count.
  void insert(uint16_t slot);
  void insert(const slot_set& others);
  /// Removes the slots that are not in `others`. True if there were any.
  bool intersect(const slot_set& others);

  /// The format is in docs/internals/format/system-table.md.
  void write(byte_writer& out) const;
  /// Nothing if the bytes are malformed.
  static std::optional<slot_set> read(byte_reader& in);

private:
  static constexpr uint32_t word_bits = 64;
  static constexpr uint32_t word_count = (slot_count - 1) / word_bits + 1;

  /// The first slot at or after `from` that is in the set, or is not;
  /// slot_count if there is none.
  uint32_t find(uint32_t from, bool present) const;

  /// Empty, or has at least one bit set.
  std::vector<uint64_t> words_;
};

} // namespace covey::core
