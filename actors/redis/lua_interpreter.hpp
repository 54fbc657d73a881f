// Compiles, caches and runs Lua scripts.

#pragma once

#include "covey/actors/redis/lua_api.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::redis {

struct script_request {
  /// The command name, the source, a valid number of keys, the keys and the
  /// arguments.
  const std::vector<std::string>& line;
  /// EVAL_RO.
  bool reads_only;
  uint64_t max_cpu_us;
  /// Seeds math.random.
  uint64_t random;
  script_command_runner run;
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
// No script can observe an earlier one.

script_outcome run_lua(const script_request& request);

/// The error for a script that does not compile; empty if it does.
std::string compile_error(const std::string& source);

} // namespace covey::redis
