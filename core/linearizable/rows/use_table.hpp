// How recently and how often the keys of a partition were used.

#pragma once

#include "covey/core/linearizable/rows/row_format.hpp"

#include <cstdlib>
#include <memory>

namespace covey::core {

/// A hash table of a fixed size, which forgets the least used keys. Time is the
/// partition's version counter, so a key's version gives its last write even to
/// a new leader.
class use_table {
public:
  use_table(size_t keys, bool is_by_frequency);

  size_t capacity() const {
    return sets_ * ways;
  }
  void note(std::string_view key, const partition_totals& now);
  /// The same for the `hash64` of a key.
  void note_hash(uint64_t hash, const partition_totals& now);
  /// The key with the highest result should be evicted first.
  uint64_t idleness(std::string_view key, const key_head& head,
                    const partition_totals& now) const;
  /// Whether the key was used in the current period or in the one before.
  /// Creating a key is no use.
  bool is_in_use(std::string_view key) const;

  /// The number of the current period of real time. It wraps around.
  uint8_t period = 0;

private:
  static constexpr size_t ways = 4;
  static constexpr unsigned time_bits = 32;
  static constexpr unsigned age_bits = 40;

  struct cell {
    uint64_t used_at : time_bits;
    uint64_t period : 8;
    /// 0: the cell is free.
    uint64_t uses : 8;
    uint64_t fingerprint : 16;
  };

  static uint64_t age_of(uint64_t time, const partition_totals& now);
  static uint64_t recent_uses(const cell& x, const partition_totals& now);
  uint64_t rank(uint64_t uses, uint64_t age) const;
  cell* set_of(uint64_t hash) const;
  /// Null if the key is not in the table.
  cell* find(uint64_t hash) const;

  size_t sets_;
  bool is_by_frequency_;
  /// The system provides its pages as they are used.
  std::unique_ptr<cell, void (*)(void*)> cells_;
};

} // namespace covey::core
