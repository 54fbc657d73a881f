// What a node may do with a disk that is in doubt. Such a disk can lack writes
// and promises, and can hold values whose tombstones have been purged.

#pragma once

#include "covey/actors/node/disk_signals.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/messages/replica_operations.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace covey {

struct node_context;

/// Puts the disk in doubt, and tells the runtime through the node's hooks if
/// the doubt is new or `witness` confirms it. `witness` is empty if the
/// evidence does not come from a known member.
void doubt_disk(const node_context& node,
                std::optional<core::member_index> witness,
                const std::string& why);

/// Trusts an unconfirmed copy of the data directory if the members have
/// confirmed it, and tells the runtime. Call it periodically.
void review_copy(const node_context& node);

/// Tells operators what an unconfirmed copy waits for.
std::string why_copy_waits(const node_context& node);

/// Whether the state of the disk lets the replica execute `op`. A disk in doubt
/// only stores what others send: it serves no reads, takes no part in rounds,
/// and derives no new version or hint from its contents.
bool disk_allows(const disk_signals& disk, const replica_op& op,
                 planted_bug planted);

/// Whether `disk_allows` the writes that this node coordinates. If not, the
/// coordinator forwards them.
bool may_build_on_disk(const disk_signals& disk, planted_bug planted);

/// The watermark for a background write of a record from this disk. In doubt it
/// tells the receiver to check each value (core::admit).
uint64_t offered_watermark(const disk_signals& disk, uint64_t watermark_ms);

} // namespace covey
