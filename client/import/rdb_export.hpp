// covey export --rdb: a keyspace as an RDB file that Redis loads.

#pragma once

#include "covey/client.hpp"

namespace covey::client {

/// Writes the keyspace of `how` to `file`, and returns the exit code. Finished
/// ranges of slots are kept beside the file until it is complete, so a repeated
/// export resumes.
int export_rdb(const std::string& file, const request_options& how, client& kv);

} // namespace covey::client
