// The slot and the partition that a client operation concerns.

#pragma once

#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/messages/client_operations.hpp"

namespace covey {

/// The keys that are left for an operation that scans them in their order.
inline core::key_span remaining_keys(const client_op& op) {
  const auto& scan = op.as<client_scan>();
  auto result = core::keys_with_prefix(scan.prefix.view());
  if (scan.range)
    result = intersection(result, scan.range->keys);
  if (op.key.empty())
    return result;
  return intersection(result, scan.range && scan.range->is_reverse
                                ? core::key_span{{}, op.key.str()}
                                : core::key_span{op.key.str() + '\0'});
}

/// Whether the operation names a partition by a slot, and not by its key.
inline bool has_own_slot(const client_op& op) {
  const auto* feed = op.find<client_feed_read>();
  return feed == nullptr
           ? op.is<page_read>()
           : feed->what != core::feed_request::kind::locate || op.key.empty();
}

/// `ks` is not ordered.
inline uint32_t slot_of(const client_op& op, const core::keyspace& ks) {
  if (const auto* encoded = op.find<partition_operation>())
    return encoded->slot;
  if (!has_own_slot(op))
    return core::slot_of(op.key, ks.hash_tags);
  const auto* scan = op.find<client_scan>();
  return scan != nullptr && scan->range
           ? core::slot_of(scan->prefix.view(), ks.hash_tags)
           : op.as<page_read>().slot;
}

/// `ks` is linearizable.
inline core::partition_range range_for(const client_op& op,
                                       const core::keyspace& ks) {
  if (!ks.layout.is_ordered)
    return core::partition_around(ks, slot_of(op, ks));
  if (const auto* x = op.find<partition_operation>();
      x != nullptr && x->is_whole)
    return core::partition_around(ks, x->slot);
  const auto* scan = op.find<client_scan>();
  if (!has_own_slot(op) || (scan != nullptr && scan->element_cursor != 0))
    return core::partition_with_key(ks, op.key);
  if (scan == nullptr)
    return core::partition_around(ks, op.as<page_read>().slot);
  auto keys = remaining_keys(op);
  return scan->range && scan->range->is_reverse
           ? core::partition_before(ks, keys.end)
           : core::partition_with_key(ks, keys.first);
}

/// `ks` is linearizable.
inline core::partition_id partition_of(const client_op& op,
                                       const core::keyspace& ks) {
  if (const auto* x = op.find<partition_operation>();
      x != nullptr && x->partition)
    return {ks.instance, *x->partition};
  return {ks.instance, ks.layout.is_ordered
                         ? range_for(op, ks).id
                         : core::partition_of(ks, slot_of(op, ks))};
}

} // namespace covey
