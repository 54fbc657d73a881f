#include "covey/actors/redis/scripts.hpp"

#include "covey/actors/redis/lua_library.hpp"
#include "covey/actors/redis/lua_sandbox.hpp"
#include "covey/actors/redis/lua_values.hpp"
#include "covey/actors/redis/redis_commands.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/types/row_commands.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <lua.hpp>
#include <string_view>

namespace covey::redis {

namespace {

using core::reply;

/// CPU time: scripts block the event loop.
constexpr uint64_t max_run_us = 20'000;
/// For compiling a script and passing it its arguments.
constexpr uint64_t max_load_us = 100'000;

constexpr const char* unknown_in_script
  = "ERR Unknown Redis command called from script";
constexpr const char* write_in_read_only_script
  = "ERR Write commands are not allowed from read-only scripts.";

/// What a script works on in a keyspace that is not linearizable.
struct one_value {
  const std::string* key = nullptr;
  core::value_state& state;
  const core::command_context& context;
  /// EVAL_RO.
  bool reads_only = false;
};

using command_runner = std::function<reply(std::vector<std::string>)>;

struct running {
  command_runner run;
  /// Of the current redis.call. A Lua error would skip the destructor of a
  /// local variable.
  reply answer{};
};

constexpr char running_key = 0;

running& running_in(lua_State* lua) {
  lua_pushlightuserdata(lua, const_cast<char*>(&running_key));
  lua_rawget(lua, LUA_REGISTRYINDEX);
  auto* result = static_cast<running*>(lua_touserdata(lua, -1));
  lua_pop(lua, 1);
  return *result;
}

/// All its digits, which Lua would round.
std::string number_text(lua_Number x) {
  std::array<char, 32> text{};
  auto n = std::snprintf(text.data(), text.size(), "%.17g", x);
  return {text.data(), static_cast<size_t>(n)};
}

/// The arguments of redis.call, as a client would send them.
bool read_arguments(lua_State* lua, std::vector<std::string>& out) {
  auto n = lua_gettop(lua);
  for (int i = 1; i <= n; ++i) {
    auto type = lua_type(lua, i);
    if (type != LUA_TNUMBER && type != LUA_TSTRING)
      return false;
    out.push_back(type == LUA_TNUMBER ? number_text(lua_tonumber(lua, i))
                                      : text_at(lua, i));
  }
  return !out.empty();
}

reply call_command(one_value& x, std::vector<std::string> arguments) {
  const auto* command = redis_commands().find(arguments.front());
  if (command != nullptr && !command->single_key_form.empty()
      && !command->has(flag::script) && command->accepts_count(arguments.size())
      && command->keys_in(arguments).size() == 1) {
    arguments.front() = command->single_key_form;
    auto found = call_command(x, std::move(arguments));
    if (!command->has(flag::array_reply))
      return found;
    if (found.is_error() && found.text.rfind("WRONGTYPE", 0) == 0)
      found = reply{};
    return found.is_error() ? found : reply::array({std::move(found)});
  }
  if (command != nullptr && command->needs_linearizable())
    return needs_linearizable(*command);
  if (command == nullptr || command->run == nullptr)
    return reply::error(unknown_in_script);
  if (!command->is_value_command())
    return core::execute_command(*command, {arguments, x.state, x.context});
  if (command->has(flag::per_key) && arguments.size() != 2)
    return reply::error("ERR a command in a script must have exactly one key");
  if (command->writes && x.reads_only)
    return reply::error(write_in_read_only_script);
  if (x.key == nullptr || arguments.size() < 2 || arguments[1] != *x.key)
    return reply::error("ERR Script attempted to access a key that it has not "
                        "declared: "
                        + (arguments.size() > 1 ? arguments[1].substr(0, 128)
                                                : std::string{"none"}));
  return core::execute_command(*command, {arguments, x.state, x.context});
}

reply call_on_rows(core::database& db, const std::vector<std::string>& line,
                   bool reads_only) {
  const auto* command = redis_commands().find(line.front());
  if (command == nullptr || command->has(flag::script)
      || (command->run == nullptr && !command->runs_on_rows()))
    return reply::error(unknown_in_script);
  if (command->writes && reads_only)
    return reply::error(write_in_read_only_script);
  if (!command->runs_on_rows()) {
    core::value_state none;
    return core::execute_command(*command,
                                 {line, none, db.next_command_context()});
  }
  const auto& context = db.context();
  if (command->keys.first == 0
      && context.end_slot - context.first_slot != core::slot_count)
    return reply::error("ERR a script can use this command only in a keyspace "
                        "with one partition");
  auto result = core::on_rows::run(*command, db, line);
  return db.status() == core::operation_status::ok
           ? result
           : reply::error("ERR " + db.error());
}

reply call_from_stack(lua_State* lua, running& x) {
  std::vector<std::string> arguments;
  return read_arguments(lua, arguments)
           ? x.run(std::move(arguments))
           : reply::error("ERR Lua redis lib command arguments must be "
                          "strings or integers");
}

/// Runs the command on the stack and pushes its reply; false for an error.
bool push_answer(lua_State* lua) {
  auto& x = running_in(lua);
  x.answer = call_from_stack(lua, x);
  push(lua, x.answer);
  return !x.answer.is_error();
}

int lua_redis_call(lua_State* lua) {
  if (push_answer(lua))
    return 1;
  return lua_error(lua);
}

int redis_pcall(lua_State* lua) {
  push_answer(lua);
  return 1;
}

int make_field(lua_State* lua, const char* name) {
  lua_settop(lua, 1);
  lua_createtable(lua, 0, 1);
  lua_insert(lua, 1);
  lua_setfield(lua, 1, name);
  return 1;
}

/// redis.error_reply("CODE text"); what has no code gets one.
int error_reply(lua_State* lua) {
  size_t size = 0;
  const auto* text = luaL_checklstring(lua, 1, &size);
  std::string_view x{text, size};
  if (!x.empty() && x.front() == '-')
    x.remove_prefix(1);
  lua_pushstring(lua, x.find(' ') == std::string_view::npos ? "ERR " : "");
  lua_pushlstring(lua, x.data(), x.size());
  lua_concat(lua, 2);
  lua_replace(lua, 1);
  return make_field(lua, "err");
}

int sha1hex(lua_State* lua) {
  size_t size = 0;
  const auto* text = luaL_checklstring(lua, 1, &size);
  std::array<char, 41> hex{};
  network::sha1(std::string{text, size}).copy(hex.data(), hex.size() - 1);
  lua_pushstring(lua, hex.data());
  return 1;
}

int yes(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

int status_reply(lua_State* lua) {
  return make_field(lua, "ok");
}

int nothing(lua_State*) {
  return 0;
}

void open_libraries(lua_State* lua) {
  open_bounded_library(lua);
  const luaL_Reg functions[] = {{"call", lua_redis_call},
                                {"pcall", redis_pcall},
                                {"error_reply", error_reply},
                                {"status_reply", status_reply},
                                {"log", nothing},
                                {"replicate_commands", yes},
                                {"set_repl", nothing},
                                {"setresp", nothing},
                                {"sha1hex", sha1hex},
                                {nullptr, nullptr}};
  luaL_register(lua, "redis", functions);
  int level = 0;
  for (const auto* name :
       {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"}) {
    lua_pushinteger(lua, level++);
    lua_setfield(lua, -2, name);
  }
  lua_settop(lua, 0);
}

void set_list(lua_State* lua, const char* name,
              const std::vector<std::string>& xs, size_t first, size_t last) {
  lua_createtable(lua, static_cast<int>(last - first), 0);
  for (auto i = first; i < last; ++i) {
    push(lua, xs[i]);
    lua_rawseti(lua, -2, static_cast<int>(i - first) + 1);
  }
  lua_setglobal(lua, name);
}

struct prepared {
  const std::vector<std::string>& arguments;
  size_t keys;
  running& with;
};

/// Runs under lua_cpcall, so that want of memory ends the script alone. Leaves
/// the chunk to be called in the registry.
int prepare(lua_State* lua) {
  const auto& x = *static_cast<prepared*>(lua_touserdata(lua, 1));
  open_libraries(lua);
  lua_pushlightuserdata(lua, const_cast<char*>(&running_key));
  lua_pushlightuserdata(lua, &x.with);
  lua_rawset(lua, LUA_REGISTRYINDEX);
  set_list(lua, "KEYS", x.arguments, 3, 3 + x.keys);
  set_list(lua, "ARGV", x.arguments, 3 + x.keys, x.arguments.size());
  return 0;
}

/// Leaves the script to be called on the stack; else says why it is none.
std::string compile(lua_sandbox& sandbox, std::string_view script) {
  // Compiled code is trusted by the interpreter.
  if (!script.empty() && script.front() == LUA_SIGNATURE[0])
    return "ERR Error compiling script: precompiled Lua is not supported; send "
           "the source code";
  // "#!lua": lines keep their numbers.
  if (script.substr(0, 5) == "#!lua")
    script.remove_prefix(std::min(script.find('\n'), script.size()));
  auto code = sandbox.load(script);
  if (sandbox.timed_out())
    return "ERR Error compiling script: compilation took too long; simplify "
           "the script";
  if (code != 0)
    return "ERR Error compiling script (new function): "
           + text_at(sandbox.lua(), -1);
  return {};
}

reply failure(lua_sandbox& sandbox) {
  if (sandbox.timed_out())
    return reply::error("ERR Error running script: the script ran for too long "
                        "and was rolled back; the limit is "
                        + std::to_string(max_run_us / 1'000) + " ms");
  sandbox.lift_limits();
  auto* lua = sandbox.lua();
  std::string text;
  if (lua_istable(lua, -1) && read_field(lua, "err", text))
    return reply::error(text);
  return reply::error("ERR Error running script: " + text_at(lua, -1));
}

struct script_outcome {
  reply answer;
  /// The script's writes must be undone. One that fails by itself keeps them,
  /// as in Redis.
  bool exceeded_limit = false;
};

/// The number of keys in `arguments` is valid.
script_outcome run_lua(const std::vector<std::string>& arguments,
                       command_runner run) {
  // A new one for each script, so that scripts share no state.
  lua_sandbox sandbox;
  auto* lua = sandbox.lua();
  if (lua == nullptr)
    return {
      reply::error("ERR not enough memory to start the script: retry later")};
  running with{std::move(run)};
  prepared x{arguments, static_cast<size_t>(*core::to_integer(arguments[2])),
             with};
  sandbox.limit(max_load_us);
  if (lua_cpcall(lua, prepare, &x) != 0)
    return {failure(sandbox)};
  if (auto why = compile(sandbox, arguments[1]); !why.empty())
    return {reply::error(std::move(why))};
  sandbox.limit(max_run_us);
  auto code = lua_pcall(lua, 0, 1, 0);
  auto exceeded_limit = sandbox.timed_out() || code == LUA_ERRMEM;
  if (code != 0 || exceeded_limit)
    return {failure(sandbox), exceeded_limit};
  sandbox.lift_limits();
  return {reply_at_top(lua, lua_sandbox::max_bytes)};
}

} // namespace

std::string why_no_script(const std::string& script) {
  lua_sandbox sandbox;
  if (sandbox.lua() == nullptr)
    return "ERR not enough memory to start the script: retry later";
  sandbox.limit(max_load_us);
  return compile(sandbox, script);
}

bool resolve_script(const core::command_spec& spec,
                    std::vector<std::string>& arguments,
                    core::script_cache& cache) {
  if (!spec.has(flag::by_hash)) {
    cache.remember(network::sha1(arguments[1]), arguments[1]);
    return true;
  }
  const auto* source = cache.find(core::lower(arguments[1]));
  if (source != nullptr)
    arguments[1] = *source;
  return source != nullptr;
}

const char* key_count_error(const std::vector<std::string>& arguments) {
  auto keys = core::to_integer(arguments[2]);
  return !keys       ? core::not_an_integer
         : *keys < 0 ? "ERR Number of keys can't be negative"
         : static_cast<size_t>(*keys) + 3 > arguments.size()
           ? "ERR Number of keys can't be greater than number of args"
           : nullptr;
}

reply run_script(const core::command_spec& spec,
                 const core::command_call& call) {
  const auto& arguments = call.arguments;
  if (arguments.size() < 3 || key_count_error(arguments) != nullptr
      || *core::to_integer(arguments[2]) > 1)
    return reply::error("ERR a script can declare at most one key");
  one_value target{arguments[2] == "1" ? &arguments[3] : nullptr, call.state,
                   call.context, !spec.writes};
  auto before = call.state;
  auto outcome = run_lua(arguments, [&target](std::vector<std::string> line) {
    return call_command(target, std::move(line));
  });
  if (outcome.exceeded_limit)
    call.state = std::move(before);
  return std::move(outcome.answer);
}

reply run_script_on_rows(core::database& db,
                         const std::vector<std::string>& arguments) {
  if (const auto* error = key_count_error(arguments))
    return reply::error(error);
  auto reads_only = !redis_commands().find(arguments.front())->writes;
  auto outcome = run_lua(arguments, [&](const std::vector<std::string>& line) {
    return call_on_rows(db, line, reads_only);
  });
  if (outcome.exceeded_limit)
    db.fail(core::operation_status::invalid,
            outcome.answer.text.substr(outcome.answer.text.find(' ') + 1));
  return std::move(outcome.answer);
}

reply execute_on_rows(core::database& db,
                      const std::vector<std::string>& arguments) {
  const auto* spec = redis_commands().find(arguments.front());
  return spec != nullptr && spec->runs_on_rows()
           ? core::on_rows::run(*spec, db, arguments)
           : reply::error("ERR unknown command '" + arguments.front() + "'");
}

reply execute_with_scripts(const std::vector<std::string>& arguments,
                           core::value_state& state,
                           const core::command_context& context) {
  const auto* spec = redis_commands().find(arguments.front());
  if (spec != nullptr && spec->is_value_command())
    return core::execute_command(*spec, {arguments, state, context});
  if (spec != nullptr && spec->has(flag::script) && !spec->has(flag::by_hash))
    return run_script(*spec, {arguments, state, context});
  return reply::error("ERR unknown command '" + arguments.front() + "'");
}

} // namespace covey::redis
