// The two parts of a gossip row: the measurements that change with every
// heartbeat, and the rest, which a fingerprint stands for.

#pragma once

#include "covey/core/cluster/gossip/gossip.hpp"

namespace covey::core {

/// A hash of every field that is not in a `row_delta`. Each node computes it
/// from its own copy, so a row that lost fields in an older node has a
/// different one, and is replaced whole.
uint32_t fingerprint(const member_row& row);

/// `digest` must be that of `row`.
row_delta delta_of(const member_row& row, const short_digest& digest);
/// `row` must have the fingerprint that the delta names.
void apply_delta(const row_delta& delta, member_row& row);

} // namespace covey::core
