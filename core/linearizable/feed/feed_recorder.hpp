// Derives the feed records of an operation from the rows that it has changed.

#pragma once

#include "covey/core/linearizable/feed/feed_log.hpp"

namespace covey::core {

/// Appends one record for each key whose head `db` has changed, however often,
/// so that no command can bypass the feed. A key that had expired gets an
/// expiry record first. `before` and `totals` are the partition without the
/// changes. Values that are too large in total, or that would go to a full
/// disk, are omitted, because the feed must not make a write fail.
void record_changes(database& db, row_reader& before,
                    const partition_totals& totals, feed_log& feed);

} // namespace covey::core
