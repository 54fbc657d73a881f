// Rewrites a store with another number of shards
// (docs/internals/design/storage.md#changing-the-number-of-shards).

#pragma once

#include "covey/storage/migration/row_transfer.hpp"
#include "covey/storage/store/data_directory.hpp"

namespace covey::storage {

/// Completes or discards a rewrite that was interrupted. Call it before a data
/// directory is opened. It takes the directory lock if there is work to do.
failure recover_from_reshard(const std::string& directory);

/// Gives the existing store `options.engine.shards` shards. The store must not
/// be open. After a failure or a crash, `recover_from_reshard` leaves either
/// the old store or the new one.
failure reshard(const directory_options& options,
                const progress_callback& progress);

} // namespace covey::storage
