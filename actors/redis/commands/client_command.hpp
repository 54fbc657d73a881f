// The CLIENT command.

#pragma once

#include "covey/actors/redis/base/redis_host.hpp"

namespace covey::redis {

/// Returns an error, or nil if a connection can have this name.
core::reply check_client_name(const std::string& name);

/// Call after a change of the client's name or rights, for `covey clients`.
void update_labels(redis_host& host, const redis_client& client);

/// Runs a CLIENT LIST, KILL or UNBLOCK of another node on this node's clients.
void run_client_query(redis_host& host, const std::vector<std::string>& line,
                      reply_to done);

} // namespace covey::redis
