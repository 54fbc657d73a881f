// Scripts of the Redis port: Lua, on one value or on the rows of a partition.

#pragma once

#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <string>
#include <vector>

namespace covey::redis {

/// Runs "eval" or "eval_ro" in a leaderless keyspace. The script may use only
/// its one declared key. If it exceeds a limit, the value stays unchanged.
core::reply run_script(const core::command_spec& spec,
                       const core::command_call& call);

/// Runs a script in a linearizable keyspace. The script may use any key of the
/// partition. The database fails if it exceeds a limit, or if only its SHA-1
/// has arrived and this thread has not compiled it.
core::reply run_script_on_rows(core::database& db,
                               const core::command_line& arguments);

} // namespace covey::redis
