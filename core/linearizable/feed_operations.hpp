// The operations that read a partition's change feed.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"

namespace covey::core {

/// Opens the feed if the settings have turned it on since the last write.
/// `now_ms` is monotonic.
feed_page run_feed_request(database& db, leader_rows& rows,
                           const feed_request& x, uint64_t now_ms);

/// Lets a `locate` request return the position at which this new pin was taken.
void save_feed_position(const execution_context& context, leader_rows& rows,
                        uint64_t pin);

} // namespace covey::core
