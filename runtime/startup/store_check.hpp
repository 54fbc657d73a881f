// coveyd --verify: whether the store of a node that is stopped is sound.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <string>

namespace covey::runtime {

/// Of `storage.cache-mb`, what the shards keep records in; the engine has the
/// rest.
uint64_t row_cache_mb(const node_config& config);

storage::wiredtiger_options engine_options_of(const node_config& config);

/// Reads every page, record and tree, and prints what it finds. The exit code:
/// 0 if all is sound.
int check_store(const node_config& config);

} // namespace covey::runtime
