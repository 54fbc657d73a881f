// covey export --rdb: a keyspace as an RDB file that Redis loads.

#pragma once

#include "covey/client.hpp"
#include "covey/client/command/options.hpp"

namespace covey::client {

/// Writes `opts.file`. Finished ranges of slots are kept beside it until the
/// file is complete, so a repeated export resumes. Returns the exit code.
int export_rdb(const options& opts, client& kv);

} // namespace covey::client
