// covey export --rdb: a keyspace as an RDB file that Redis loads.

#pragma once

#include "covey/client.hpp"

namespace covey::client {

/// Writes the keyspace of `how` to `file`, and returns the exit code. Only a
/// complete export replaces the file, and it takes nothing from an earlier run.
int export_rdb(const std::string& file, const request_options& how, client& kv);

} // namespace covey::client
