// The library `redis`, through which scripts run commands.

#pragma once

#include "covey/core/redis/command_catalog.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/core/values/reply_sink.hpp"

#include <array>
#include <functional>
#include <lua.hpp>
#include <string>
#include <vector>

namespace covey::redis {

/// Runs a command line of a script. `reads_only` forbids write commands. With
/// a sink, the result may be a `written_reply`.
using script_command_runner = std::function<core::reply(
  const core::command_line& line, bool reads_only, core::reply_sink* sink)>;

/// The running script's connection to the data.
struct script_client {
  /// Keeps only the memory of a short command line.
  void reset();

  /// Both are null while a library is being loaded.
  const core::command_catalog* commands = nullptr;
  const script_command_runner* run = nullptr;
  bool reads_only = false;
  std::string_view source{};
  /// Set by redis.setresp.
  int protocol = 2;
  /// Of the current redis.call. A Lua error would skip the destructors of local
  /// variables.
  std::vector<std::string_view> line{};
  /// The texts of its numbers.
  std::vector<std::array<char, 32>> numbers{};
  core::reply answer{};
};

/// Sets the global `redis`. `client` outlives `lua`. May raise a Lua error.
void open_redis_api(lua_State* lua, script_client& client);

} // namespace covey::redis
