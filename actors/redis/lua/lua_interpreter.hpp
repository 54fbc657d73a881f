// Compiles, caches and runs Lua scripts.

#pragma once

#include "covey/actors/redis/lua/lua_api.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"
#include "covey/core/linearizable/rows/work_meter.hpp"
#include "covey/core/redis/function_catalog.hpp"
#include "covey/core/redis/script_header.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::redis {

struct script_limits {
  /// What the script may add to Lua's heap, including uncollected garbage.
  size_t bytes = 64 << 20;
  uint64_t cpu_us = 0;
  /// Not null: it limits the time instead. Its verdict explains the outcome.
  core::work_meter* meter = nullptr;
};

struct script_request {
  /// For redis.acl_check_cmd.
  const core::command_catalog& commands;
  /// The command name, the source, a valid number of keys, the keys and the
  /// arguments.
  core::command_line line;
  /// EVAL_RO.
  bool reads_only;
  script_limits limits;
  /// Seeds math.random.
  uint64_t random;
  script_command_runner run;
  /// Read after the script has run, so `run` may change them.
  const reply_limits& of_reply;
  /// Not empty: `line` has this SHA-1 instead of the source. `source` is then
  /// needed unless `header_of_compiled_script` has just found the script.
  std::string_view sha{};
  std::string_view source{};
  /// May be null. If not, the answer may be a `written_reply`.
  core::reply_sink* sink = nullptr;
};

struct script_outcome {
  core::reply answer;
  /// The script's writes must be undone. One that fails by itself keeps them,
  /// as in Redis.
  bool exceeded_limit = false;
  /// That limit is the size of its reply.
  bool reply_is_too_large = false;
};

// Each thread keeps one Lua state with the scripts that it has compiled. The
// state is replaced when it has grown large or a script has exceeded a limit.
// No script can observe an earlier one, except through the local variables of
// its own library.

script_outcome run_lua(const script_request& request);

/// Null unless this thread has run the script by its SHA-1, and still has it.
/// Valid until the thread next runs or compiles a script.
const core::script_header* header_of_compiled_script(std::string_view sha);

/// The error for a script that does not compile; empty if it does.
std::string compile_error(const std::string& source);

/// Runs a `function_library::script`, and describes the functions that it
/// registers. Returns an error, or nil.
core::reply list_functions(const std::string& script,
                           std::vector<core::library_function>& out);

} // namespace covey::redis
