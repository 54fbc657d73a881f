// Decides how many shards the store has, before the node opens it.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"
#include "covey/storage/failure_log.hpp"

#include <memory>

namespace covey::runtime {

/// Sets `config.storage.shards` to the number of shards that the store has
/// afterwards. `config.runtime.workers` must not be 0.
bool settle_shards(node_config& config,
                   const std::shared_ptr<storage::failure_log>& failures,
                   storage::failure& error);

} // namespace covey::runtime
