// Scripts of the Redis port: Lua, on one value or on the rows of a partition.

#pragma once

#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <string>
#include <vector>

namespace covey::redis {

struct redis_client;

class redis_host;

/// The internal form of EVAL for a user who may not run FLUSHDB.
inline constexpr std::string_view eval_without_flush = "eval|no-flush";

/// Runs "eval" or "eval_ro" in a leaderless keyspace. The script may use only
/// its one declared key. If it exceeds a limit, the value stays unchanged.
core::reply run_script(const core::command_spec& spec,
                       const core::command_call& call);

inline constexpr const char* no_such_script
  = "NOSCRIPT No matching script. Please use EVAL.";

/// The error for the number of keys in a script's command line, or null.
const char* key_count_error(const std::vector<std::string>& arguments);

/// Runs "eval" or "eval_ro" in a linearizable keyspace. The script may use any
/// key of the partition. If it exceeds a limit, the database fails.
core::reply run_script_on_rows(core::database& db,
                               const std::vector<std::string>& arguments);

/// Caches the script in `arguments`, or replaces its SHA-1 with the cached
/// source, and attaches the client's rights. Notes the SHA-1 in the current
/// trace. Returns false if the SHA-1 is unknown.
bool resolve_script(const core::command_spec& spec,
                    std::vector<std::string>& arguments, redis_host& host,
                    const redis_client& client);

/// Adds every command that runs at the data, including scripts.
void register_procedures(core::procedure_table& table);

} // namespace covey::redis
