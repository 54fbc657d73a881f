// covey import, for a running Redis or Valkey server.

#pragma once

#include "covey/client/import/import_arguments.hpp"

namespace covey::client {

/// Whether the argument of import names a server, and not a file.
bool is_server_url(const std::string& argument);

/// Returns the exit code.
int import_server(const import_arguments& opts, client& kv);

} // namespace covey::client
