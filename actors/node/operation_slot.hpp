// The slot and the partition that a client operation concerns.

#pragma once

#include "covey/core/changes/partition_placement.hpp"
#include "covey/core/consensus/host_share.hpp"
#include "covey/messages/client_operations.hpp"

namespace covey {

inline uint32_t slot_of(const client_op& op, const core::keyspace& ks) {
  if (const auto* encoded = op.find<partition_operation>())
    return encoded->slot;
  const auto* scan = op.find<client_scan>();
  auto has_key
    = scan == nullptr
      || (scan->feed == core::feed_request::kind::locate && !op.key.empty());
  return has_key ? core::slot_of(op.key, ks.hash_tags) : scan->slot;
}

/// `ks` is linearizable.
inline core::partition_id partition_of(const client_op& op,
                                       const core::keyspace& ks) {
  if (const auto* x = op.find<partition_operation>();
      x != nullptr && x->partition)
    return {ks.instance, *x->partition};
  return {ks.instance, core::partition_of(ks, slot_of(op, ks))};
}

} // namespace covey
