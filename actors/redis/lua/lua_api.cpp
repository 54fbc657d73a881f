#include "covey/actors/redis/lua/lua_api.hpp"

#include "covey/actors/redis/lua/lua_functions.hpp"
#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_sink.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"
#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/script_rights.hpp"
#include "covey/messages/network/digest.hpp"

#include <array>
#include <utility>

namespace covey::redis::lua_api {

namespace {

using core::reply;

constexpr const char* wrong_arguments = "ERR wrong number or type of arguments";

script_client& client_of(lua_State* lua) {
  return *static_cast<script_client*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

int raise(lua_State* lua, const char* text) {
  push_field(lua, "err", text);
  return lua_error(lua);
}

/// Lua would round a number to 14 digits.
std::string_view number_text(double x, std::array<char, 32>& buffer) {
  auto text = core::sorted_sets::double_text(x);
  return {buffer.data(), text.copy(buffer.data(), buffer.size())};
}

/// Sets `out.line` to the arguments as a client would send them. They are valid
/// while they are on the stack. Returns an error or null.
const char* read_line(lua_State* lua, script_client& out) {
  auto count = static_cast<size_t>(lua_gettop(lua));
  out.line.resize(count);
  if (out.numbers.size() < count)
    out.numbers.resize(count);
  auto index = 0;
  for (auto& argument : out.line) {
    auto type = lua_type(lua, ++index);
    size_t size = 0;
    if (type == LUA_TSTRING) {
      const auto* text = lua_tolstring(lua, index, &size);
      argument = {text, size};
    } else if (type == LUA_TNUMBER) {
      argument = number_text(lua_tonumber(lua, index),
                             out.numbers[static_cast<size_t>(index) - 1]);
    } else {
      return "ERR Lua redis lib command arguments must be strings or integers";
    }
  }
  return count > 0
           ? nullptr
           : "ERR Please specify at least one argument for this redis lib call";
}

/// Leaves the reply or the error on top of the stack. False if it is an error.
bool run_command(lua_State* lua) {
  auto& x = client_of(lua);
  if (x.run == nullptr)
    luaL_error(lua, "a library cannot run commands while it is loaded");
  if (const auto* error = read_line(lua, x)) {
    push_field(lua, "err", error);
    return false;
  }
  // The tables of a sink, and a reply within them.
  static_assert(LUA_MINSTACK >= 16);
  lua_sink sink{lua};
  auto is_on_stack = false;
  lua_sandbox::of(lua).run_without_failed_allocations([&] {
    auto answer
      = (*x.run)(x.line, x.reads_only, x.protocol == 2 ? &sink : nullptr);
    is_on_stack = core::is_written(answer);
    if (!is_on_stack)
      x.answer = std::move(answer);
  });
  if (is_on_stack)
    return true;
  lua_settop(lua, 0);
  push(lua, x.answer, x.protocol);
  return !x.answer.is_error();
}

/// redis.pcall.
int try_command(lua_State* lua) {
  run_command(lua);
  return 1;
}

/// redis.call.
int call_or_raise(lua_State* lua) {
  return run_command(lua) ? 1 : lua_error(lua);
}

int acl_check_cmd(lua_State* lua) {
  const auto& line = client_of(lua).line;
  if (const auto* error = read_line(lua, client_of(lua)))
    return raise(lua, error);
  const auto* commands = client_of(lua).commands;
  const auto* spec
    = commands != nullptr ? commands->find(line.front()) : nullptr;
  if (spec == nullptr)
    return raise(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
  const auto* rule = commands->rules().find(*spec, line);
  auto need = rule != nullptr ? rule->need : core::command_need::cluster_admin;
  lua_pushboolean(lua, core::script_meets(client_of(lua).source, need) ? 1 : 0);
  return 1;
}

int set_protocol(lua_State* lua) {
  if (lua_gettop(lua) != 1)
    return raise(lua, "ERR redis.setresp() requires one argument.");
  auto protocol = lua_tointeger(lua, 1);
  if (protocol != 2 && protocol != 3)
    return raise(lua, "ERR RESP version must be 2 or 3.");
  client_of(lua).protocol = static_cast<int>(protocol);
  return 0;
}

bool has_one_string(lua_State* lua) {
  return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING;
}

/// A text of one word gets the code ERR.
int error_reply(lua_State* lua) {
  std::string_view text
    = has_one_string(lua) ? lua_tostring(lua, 1) : wrong_arguments;
  if (!text.empty() && text.front() == '-')
    text.remove_prefix(1);
  text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  push(lua, text.find(' ') == std::string_view::npos ? "ERR " : "");
  push(lua, text);
  lua_concat(lua, 2);
  push_field(lua, "err", string_argument(lua, -1));
  return 1;
}

int status_reply(lua_State* lua) {
  if (has_one_string(lua))
    push_field(lua, "ok", string_argument(lua, 1));
  else
    push_field(lua, "err", wrong_arguments);
  return 1;
}

int sha1hex(lua_State* lua) {
  if (lua_gettop(lua) == 0)
    return raise(lua, "ERR wrong number of arguments");
  auto text = lua_isstring(lua, 1) != 0 ? string_argument(lua, 1) : "";
  std::array<char, 40> hex{};
  network::sha1(std::string{text}).copy(hex.data(), hex.size());
  lua_pushlstring(lua, hex.data(), hex.size());
  return 1;
}

template <int Value>
int return_boolean(lua_State* lua) {
  lua_pushboolean(lua, Value);
  return 1;
}

int do_nothing(lua_State*) {
  return 0;
}

constexpr luaL_Reg functions[] = {{"call", call_or_raise},
                                  {"pcall", try_command},
                                  {"acl_check_cmd", acl_check_cmd},
                                  {"setresp", set_protocol},
                                  {"register_function", register_function},
                                  {"error_reply", error_reply},
                                  {"status_reply", status_reply},
                                  {"sha1hex", sha1hex},
                                  {"replicate_commands", return_boolean<1>},
                                  {"breakpoint", return_boolean<0>},
                                  {"debug", do_nothing},
                                  {"log", do_nothing},
                                  {"set_repl", do_nothing}};

constexpr std::pair<const char*, int> constants[]
  = {{"LOG_DEBUG", 0},  {"LOG_VERBOSE", 1},
     {"LOG_NOTICE", 2}, {"LOG_WARNING", 3},
     {"REPL_NONE", 0},  {"REPL_AOF", 1},
     {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2},
     {"REPL_ALL", 3},   {"REDIS_VERSION_NUM", 0x07'02'0b}};

} // namespace

} // namespace covey::redis::lua_api

namespace covey::redis {

void script_client::reset() {
  constexpr size_t max_kept_arguments = 64;
  script_client next;
  if (numbers.size() <= max_kept_arguments) {
    next.line = std::move(line);
    next.numbers = std::move(numbers);
  }
  *this = std::move(next);
}

void open_redis_api(lua_State* lua, script_client& client) {
  lua_newtable(lua);
  for (const auto& x : lua_api::functions) {
    lua_pushlightuserdata(lua, &client);
    lua_pushcclosure(lua, x.func, 1);
    lua_setfield(lua, -2, x.name);
  }
  for (const auto& [name, value] : lua_api::constants) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  }
  lua_pushstring(lua, core::redis_version);
  lua_setfield(lua, -2, "REDIS_VERSION");
  // Valkey's name for it.
  lua_pushvalue(lua, -1);
  lua_setglobal(lua, "server");
  lua_setglobal(lua, "redis");
}

} // namespace covey::redis
