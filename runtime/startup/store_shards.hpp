// Decides how many shards the store has, and rewrites it if that number or its
// format must change.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"
#include "covey/storage/failure_log.hpp"
#include "covey/storage/store/data_directory.hpp"

#include <memory>

namespace covey::runtime {

/// Sets `config.storage.shards` to the number of shards that the store has
/// afterwards. `config.runtime.workers` must not be 0.
bool settle_shards(node_config& config,
                   const std::shared_ptr<storage::failure_log>& failures,
                   storage::failure& error);

/// Opens the data directory, after `settle_shards`. A store in the layout of an
/// earlier release is rewritten first.
std::unique_ptr<storage::data_directory>
open_store(const node_config& config, const storage::directory_options& options,
           storage::failure& error);

} // namespace covey::runtime
