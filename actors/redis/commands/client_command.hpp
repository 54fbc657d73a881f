// The CLIENT command.

#pragma once

#include "covey/core/values/reply.hpp"

namespace covey::redis {

/// Returns an error, or nil if a connection can have this name.
core::reply check_client_name(const std::string& name);

} // namespace covey::redis
