// Reads a store in the layout of any release.

#pragma once

#include "covey/storage/wiredtiger/options.hpp"

#include <memory>

namespace covey::storage {

/// Opens a store as `open_wiredtiger` does, but leaves its layout as it is, so
/// that the release which wrote it can still open it. Sessions may write only
/// to `system_table` and `partition_log_table`. Nothing is flushed or merged.
std::unique_ptr<engine> open_store_reader(const wiredtiger_options& options,
                                          failure& error);

} // namespace covey::storage
