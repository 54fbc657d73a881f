// Scans the heads of keys without passing a lock.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

namespace covey::core {

/// Visits the head rows whose `row_key::place` is in `places`. The scan ends
/// before a locked key, even an absent one, because its transaction may have
/// committed. If that key comes first, the operation fails and waits for it.
/// Returns whether the range has such a key.
bool scan_heads(database& db, key_span places, bool is_reverse,
                const row_visitor& visit);

} // namespace covey::core
