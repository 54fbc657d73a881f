// covey import, for the RDB files and append-only files of Redis and Valkey.

#pragma once

#include "covey/client/import/import_arguments.hpp"
#include "covey/client/migration/rdb_source.hpp"

namespace covey::client {

/// Whether the path is a directory, or the manifest of an append-only one.
bool is_append_only_directory(const std::string& path);

// Both return the exit code.
int import_redis_file(const import_arguments& opts, client& kv,
                      rdb_source& source);
int import_append_only_directory(const import_arguments& opts, client& kv);

} // namespace covey::client
