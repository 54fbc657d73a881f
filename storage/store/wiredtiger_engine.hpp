// Assembles the engine from WiredTiger, the sorted runs and their upkeep.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/failure.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <memory>

namespace covey::storage {

/// Opens or creates the store in `options.directory`, running recovery. Nothing
/// but `error` if it cannot be used: no permission, another process, another
/// number of shards than at creation, damaged or missing files, a disk too full
/// to recover, or a layout that must be rewritten first.
///
/// When WiredTiger panics later the line is logged and the process ends at once
/// with exit code 70 (EX_SOFTWARE), before any acknowledgement. If the cause is
/// damage, the store is reported as damaged from then on. A damaged block in
/// the sorted runs of `partition_rows_table` causes no panic.
std::unique_ptr<engine> open_wiredtiger(const wiredtiger_options& options,
                                        failure& error);

} // namespace covey::storage
