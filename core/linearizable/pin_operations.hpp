// Takes and releases the pins of one partition.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// Returns the encoded result. `now_ms` is monotonic.
std::string run_pin_request(database& db, leader_rows& rows,
                            const pin_request& x, uint64_t now_ms);

operation_result too_many_pins();
operation_result missing_pin();

} // namespace covey::core
