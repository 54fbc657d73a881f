// Reads the pages of a scan from a partition.

#pragma once

#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// Ends at the end of the partition at the latest. With `types_only` it ends
/// between two slots, unless one slot is very large. Without `in_parts`, a hash
/// or set that one put could not store fails the database.
page_result read_page(database& db, const page_request& x);
page_result read_range(database& db, const range_request& x);
/// See `count_request`.
page_result count_page(database& db, const page_request& x);

} // namespace covey::core
