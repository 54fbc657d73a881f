// Scripts of the Redis port: Lua, on one value or on the rows of a partition.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <string>
#include <vector>

namespace covey::redis {

struct redis_call;
struct redis_client;

class redis_host;

/// The internal forms of EVAL and EVALSHA for a user who may not run FLUSHDB.
inline constexpr std::string_view eval_without_flush = "eval|no-flush";
inline constexpr std::string_view evalsha_without_flush = "evalsha|no-flush";

/// Runs "eval" or "eval_ro" in a leaderless keyspace. The script may use only
/// its one declared key. If it exceeds a limit, the value stays unchanged.
core::reply run_script(const core::command_spec& spec,
                       const core::command_call& call);

inline constexpr const char* no_such_script
  = "NOSCRIPT No matching script. Please use EVAL.";

/// The error for the number of keys in a script's command line, or null.
const char* key_count_error(const std::vector<std::string>& arguments);

/// Runs a script in a linearizable keyspace. The script may use any key of the
/// partition. The database fails if it exceeds a limit, or if only its SHA-1
/// has arrived and this thread has not compiled it.
core::reply run_script_on_rows(core::database& db,
                               const std::vector<std::string>& arguments);

/// Caches the script in `arguments`, or replaces its SHA-1 with the cached
/// source, and attaches the client's rights. Notes the SHA-1 in the current
/// trace. Returns false if the SHA-1 is unknown. With `named`, a long script
/// goes there, and `arguments` gets its SHA-1.
bool resolve_script(const core::command_spec& spec,
                    std::vector<std::string>& arguments, redis_host& host,
                    const redis_client& client, call_source* named = nullptr);

/// As `resolve_script`, for FCALL and FCALL_RO: turns `arguments` into a call
/// of the function's library. Returns an error, or nil.
core::reply resolve_function(const core::command_spec& spec,
                             std::vector<std::string>& arguments,
                             redis_host& host, const redis_client& client,
                             call_source* named);

/// Replaces the name that one of these two functions has left in `argument`
/// with a copy of its source.
void copy_source(const call_source& source, std::string& argument);

/// Gives each call that names one of `sources` a copy instead.
void copy_sources(const std::vector<call_source>& sources, atomic_calls& x);
/// The size of those copies in the request, or in its parts if `x` may be
/// divided among partitions.
size_t copied_bytes(const std::vector<call_source>& sources,
                    const atomic_calls& x);

/// SCRIPT KILL. As in Redis, the selected database does not matter.
void kill_scripts(redis_call& call);

/// Adds every command that runs at the data, including scripts.
void register_procedures(core::procedure_table& table);

} // namespace covey::redis
