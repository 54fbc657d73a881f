// The CLIENT command.

#pragma once

#include "covey/actors/redis/redis_host.hpp"

namespace covey::redis {

/// Returns an error, or nil if a connection can have this name.
core::reply check_client_name(const std::string& name);

/// Runs a CLIENT LIST, KILL or UNBLOCK of another node on this node's clients.
void run_client_query(redis_host& host, const std::vector<std::string>& line,
                      reply_to done);

} // namespace covey::redis
