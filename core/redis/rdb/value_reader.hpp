// One value of an RDB file or DUMP payload.

#pragma once

#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/parts.hpp"

namespace covey::core::rdb {

/// The last part is missing if `in` fails, as it does for an unknown type, or
/// skips a string.
void read_value(input& in, value_type type, const part_consumer& consume);

} // namespace covey::core::rdb
