// A stream in an RDB file or DUMP payload.

#pragma once

#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/parts.hpp"

namespace covey::core::rdb {

/// As `read_value`. Redis stores a stream's counters after its entries, so each
/// part has an item "a" that replaces the previous one. It stores the owners of
/// a group's pending entries after all of them, so those of one group are kept
/// in memory, with 40 bytes each.
void read_stream(input& in, value_type type, const part_consumer& consume);

} // namespace covey::core::rdb
