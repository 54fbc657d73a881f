#include "covey/core/cache/slot_ownership.hpp"

#include <bitset>
#include <utility>

namespace covey::core {

slot_ownership::slot_ownership(const placed_keyspace& ks,
                               const slot_ownership* before,
                               const arrival& view)
  : slots_(slot_count), placements_(ks.placements), emptied_us_(ks.emptied_us),
    is_client_sharded_(ks.is_client_sharded()) {
  auto changes = placements_ - (before != nullptr ? before->placements_ : 0);
  auto is_emptied = before != nullptr && before->emptied_us_ != emptied_us_;
  if (before != nullptr) {
    slots_ = before->slots_;
    era_ = before->era_ + (changes > 0 || is_emptied ? 1 : 0);
    ready_us_ = before->ready_us_;
  }
  if (changes > 0)
    ready_us_ = view.leases_end_us;
  // In a placement that this process has not seen, or while clients chose the
  // nodes, any node may have had items of any slot.
  auto has_other_sharding
    = before != nullptr && before->is_client_sharded_ != is_client_sharded_;
  auto has_gap = changes > (before != nullptr ? 1 : 0) || has_other_sharding;
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto& x = slots_[i];
    auto owner = ks.at(static_cast<uint16_t>(i))[0];
    auto has_moved = has_gap || (changes > 0 && owner != x.owner);
    if (has_moved) {
      x.previous = x.owner;
      x.moved_in = has_gap ? 0 : view.epoch;
      x.earlier_us = std::exchange(x.ready_us, view.leases_end_us);
    }
    x.owner = owner;
    if (has_moved || is_emptied)
      x.first_era = era_;
  }
}

std::vector<uint16_t> slot_of_each_owner(const placed_keyspace& ks) {
  std::vector<uint16_t> result;
  std::bitset<max_members> seen;
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    if (auto owner = ks.at(slot)[0]; !seen[owner]) {
      seen.set(owner);
      result.push_back(slot);
    }
  }
  return result;
}

} // namespace covey::core
