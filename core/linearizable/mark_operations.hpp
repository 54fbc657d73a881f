// The mark in which a standby's partition records the point that it has.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

feed_page run_mark_request(database& db, leader_rows& rows,
                           const mark_request& x);

} // namespace covey::core
