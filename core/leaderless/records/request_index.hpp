// Executed requests by id, without an allocation for each.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey::core {

/// A hash table with linear probing. Entries are appended to one array, so an
/// insertion touches only the end of that and one small slot.
class request_index {
public:
  /// Null if unknown. Valid until the next `put`.
  const executed_request* find(const request_id& id) const;
  /// Replaces an entry for the same request.
  void put(const executed_request& entry);
  /// Keeps the memory.
  void clear();
  size_t size() const {
    return entries_.size();
  }

private:
  struct slot {
    /// Part of the hash, which saves reading most entries that do not match.
    uint32_t hash = 0;
    /// The position in `entries_` plus one; 0 if the slot is free.
    uint32_t entry = 0;
  };

  /// The slot that holds `id`, or the free one where it belongs.
  size_t probe(const request_id& id, uint32_t hash) const;
  void grow();

  std::vector<executed_request> entries_;
  /// A power of two, and at most half full.
  std::vector<slot> slots_ = std::vector<slot>(16);
};

} // namespace covey::core
