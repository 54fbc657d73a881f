// Rewrites a store in the current format, with any number of shards
// (docs/internals/design/storage.md#rewriting-a-store).

#pragma once

#include "covey/storage/migration/row_transfer.hpp"
#include "covey/storage/wiredtiger/options.hpp"

namespace covey::storage {

/// Completes or discards a rewrite that was interrupted. Call it before a data
/// directory is opened. It takes the directory lock if there is work to do.
failure recover_from_rewrite(const std::string& directory);

/// Fails, and names the space that is needed, unless the disk has room for a
/// copy of the store. Changes nothing.
failure check_room_to_rewrite(const wiredtiger_options& wanted);

/// Copies `old`, the open store in `wanted.directory`, then closes and replaces
/// it. Requires the directory lock. After a failure or a crash,
/// `recover_from_rewrite` leaves either the old store or the new one.
failure rewrite_store(std::unique_ptr<engine> old,
                      const wiredtiger_options& wanted,
                      const progress_callback& progress);

} // namespace covey::storage
