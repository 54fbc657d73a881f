// Tells the other nodes about scripts and functions, and asks them for scripts.

#pragma once

#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/actors/redis/services/known_scripts.hpp"

namespace covey::redis {

/// Adds the script to `known` if another node has it.
void fetch_script(redis_host& host, known_scripts& known,
                  const std::string& sha, std::function<void()> done);
/// Makes all nodes read their functions again before they next run one, and
/// waits for the calls that may still run an earlier version.
void announce_functions(redis_host& host, function_cache& functions,
                        std::function<void()> done);
/// Loads a script on the other nodes too, so that it outlives this one. They
/// fetch a large script only when they need it.
void load_script_at_peers(redis_host& host, const std::string& user,
                          const std::string& source,
                          std::function<void()> done);
/// Empties the script caches of the other nodes.
void flush_scripts_of_peers(redis_host& host, std::function<void()> done);
/// Answers the queries that this file sends to other nodes.
void run_script_query(redis_host& host, known_scripts& known,
                      const std::vector<std::string>& line, reply_to done);

} // namespace covey::redis
