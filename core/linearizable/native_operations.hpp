// Runs the operations of the native API on a partition.

#pragma once

#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// An increment of something that is not an integer fails the database.
transaction_result run_transaction(database& db, transaction x);

/// May be repeated. Parts of another origin replace an unfinished collection.
void restore_key(database& db, restore_request x);

} // namespace covey::core
