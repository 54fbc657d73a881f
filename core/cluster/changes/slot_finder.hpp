// Finds a slot by its replicas. A partition moves by taking another slot, and
// any slot has a valid spread over racks and data centres.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

#include <map>
#include <unordered_map>

namespace covey::core {

/// Stands for a set of members, whatever their order.
class member_set_key {
public:
  explicit member_set_key(const preference_list& homes);
  explicit member_set_key(const std::vector<member_index>& members);

  member_set_key replacing(member_index dropped, member_index added) const;
  uint64_t value() const {
    return sum_;
  }

private:
  uint64_t sum_ = 0;
};

/// All keyspaces that one object is asked about must be of the same view.
class slot_finder {
public:
  /// A slot that has these replicas once the active change has finished.
  std::optional<uint16_t> find(const placed_keyspace& ks, member_set_key after);
  /// The same among the slots that have `before` until then.
  std::optional<uint16_t> find(const placed_keyspace& ks, member_set_key before,
                               member_set_key after);

private:
  struct index {
    std::unordered_map<uint64_t, uint16_t> by_after;
    std::unordered_map<uint64_t, uint16_t> by_both;
  };

  const index& index_of(const placed_keyspace& ks);

  std::map<uint32_t, index> by_group_;
};

} // namespace covey::core
