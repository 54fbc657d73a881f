// Runs the operations of the native API on a partition.

#pragma once

#include "covey/core/consensus/operation.hpp"

namespace covey::core {

/// An increment of something that is not an integer fails the database.
transaction_result run_transaction(database& db, transaction x);

/// Ends at the end of the partition at the latest, and between two slots unless
/// one slot is very large.
page_result read_page(database& db, const page_request& x);

} // namespace covey::core
