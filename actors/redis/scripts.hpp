// Scripts of the Redis port: Lua, on the value of one key.

#pragma once

#include "covey/core/redis/script_cache.hpp"
#include "covey/core/redis/value_command.hpp"

#include <string>
#include <vector>

namespace covey::redis {

/// Runs "eval" or "eval_ro", the script, the number of keys, these, and its
/// arguments: as core::execute runs a command. It may call commands on its key
/// alone, and runs for some milliseconds at most. For one thread.
core::reply run_script(const core::command_spec& spec,
                       const core::command_call& call);

/// Caches the script in `arguments`, or replaces its SHA-1 with the cached
/// source. Returns false if the SHA-1 is unknown.
bool resolve_script(const core::command_spec& spec,
                    std::vector<std::string>& arguments,
                    core::script_cache& cache);

/// Why Lua does not take it, as an error; empty if it does.
std::string why_no_script(const std::string& script);

/// The executor for coordinator_config::execute: value commands and scripts.
core::reply execute_with_scripts(const std::vector<std::string>& arguments,
                                 core::value_state& state,
                                 const core::command_context& context);

} // namespace covey::redis
