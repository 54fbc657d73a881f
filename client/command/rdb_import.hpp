// covey import, for an RDB file of Redis.

#pragma once

#include "covey/client.hpp"
#include "covey/client/command/options.hpp"
#include "covey/client/command/rdb_source.hpp"

namespace covey::client {

/// `file_bytes` is 0 if the size is unknown. Returns the exit code.
int import_rdb(const options& opts, client& kv, rdb_source& source,
               uint64_t file_bytes);

} // namespace covey::client
