#include "covey/actors/redis/lua/lua_interpreter.hpp"

#include "covey/actors/ports/script_share.hpp"
#include "covey/actors/redis/lua/lua_functions.hpp"
#include "covey/actors/redis/lua/lua_globals.hpp"
#include "covey/actors/redis/lua/lua_json.hpp"
#include "covey/actors/redis/lua/lua_library.hpp"
#include "covey/actors/redis/lua/lua_msgpack.hpp"
#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_struct.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

namespace covey::redis {

namespace {

using core::reply;

/// CPU time for compiling a script and passing it its arguments.
constexpr uint64_t max_load_us = 100'000;

// A state that exceeds one of these is replaced after the current script.
constexpr size_t max_compiled_scripts = 2'000;
constexpr size_t max_compiled_source_bytes = 8 << 20;
/// Large strings make the sandbox check the time more often.
constexpr size_t max_idle_block_bytes = 4 << 20;

/// Every thread that has run a script keeps a state.
size_t max_idle_heap_bytes() {
  constexpr size_t least = 4 << 20;
  constexpr size_t most = 32 << 20;
  size_t all = script_share::limit;
  return all == 0 ? most : std::clamp(all / 32, least, most);
}

std::string shared_limit_advice() {
  size_t all = script_share::limit;
  return all == 0
           ? ""
           : "; all scripts on this node share " + std::to_string(all >> 20)
               + " MB, so retry later or raise its memory limit";
}

void push_arguments(lua_State* lua, const core::command_line& line,
                    size_t first, size_t last) {
  lua_createtable(lua, static_cast<int>(last - first), 0);
  for (auto i = first; i < last; ++i) {
    push(lua, line[i]);
    lua_rawseti(lua, -2, static_cast<int>(i - first) + 1);
  }
}

/// A library must not see those of an earlier script.
void remove_global_arguments(lua_State* lua) {
  for (const auto* name : {"KEYS", "ARGV"}) {
    lua_pushnil(lua);
    set_protected_global(lua, name);
  }
}

/// For a call of a library.
std::string_view function_name(const script_request& request) {
  std::string_view last = request.line.back();
  return last.substr(last.empty() ? 0 : 1);
}

/// Lua's error handler. Stores the position in the lua_Debug of its upvalue.
int note_error_position(lua_State* lua) {
  auto* at = static_cast<lua_Debug*>(lua_touserdata(lua, lua_upvalueindex(1)));
  for (int level = 1; level <= 2 && lua_getstack(lua, level, at) != 0; ++level)
    if (lua_getinfo(lua, "Sl", at) != 0 && *at->what != 'C')
      break;
  return 1;
}

/// The error reply for the value on top of the stack, which a script raised.
std::string raised_text(lua_State* lua) {
  std::string text = "ERR unknown error";
  if (lua_istable(lua, -1))
    read_field(lua, "err", text);
  else if (lua_isstring(lua, -1) != 0)
    text = "ERR " + text_at(lua, -1);
  else if (lua_isboolean(lua, -1))
    text = lua_toboolean(lua, -1) != 0 ? "ERR true" : "ERR false";
  else if (lua_isnil(lua, -1))
    text = "ERR nil";
  return text;
}

class interpreter {
public:
  struct script {
    core::script_header header;
    /// The key in the registry of its function, or of a library's table.
    int function = LUA_NOREF;
  };

  /// False if there is no memory.
  bool open();
  /// Null, with the reason in `error`, if the source does not compile.
  const script* compile(std::string_view source, size_t max_bytes,
                        std::string& error);
  const script* find_by_hash(std::string_view sha) const {
    auto i = by_hash_.find(sha);
    return i != by_hash_.end() ? &i->second : nullptr;
  }
  script_outcome run(const script_request& request);
  std::vector<core::library_function> functions_of(const script& library) {
    sandbox_.lift_limits();
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, library.function);
    return functions_at_top(lua_);
  }

  /// Releases what the last script has left. False if the state must go.
  bool finish() {
    sandbox_.lift_limits();
    lua_settop(lua_, 0);
    client_.reset();
    return !has_run_out_of_memory_
           && sandbox_.stopped() == lua_sandbox::stop_reason::none
           && std::max(scripts_.size(), by_hash_.size()) <= max_compiled_scripts
           && source_bytes_ <= max_compiled_source_bytes
           && sandbox_.bytes() <= max_idle_heap_bytes()
           && sandbox_.largest_block() <= max_idle_block_bytes;
  }

private:
  /// Runs `f` in protected mode, and returns the status.
  template <class F>
  int protect(F f) {
    auto trampoline = [](lua_State* lua) {
      (*static_cast<F*>(lua_touserdata(lua, 1)))();
      return 0;
    };
    return lua_cpcall(lua_, trampoline, &f);
  }

  /// Nothing, with the reason in `error`, if the source does not compile.
  std::optional<script> load(std::string_view source, std::string& error);
  const script* compile_by_hash(const script_request& request,
                                std::string& error);
  /// Returns an error text, or an empty string.
  std::string load_library(std::string_view source, script& out);
  int call(const script& x, const script_request& request);
  script_outcome failure(int code, const script& x,
                         const script_request& request);

  uint64_t random_ = 0;
  script_client client_;
  int error_handler_ = LUA_NOREF;
  /// The key in the registry of a table with the function and the arguments of
  /// a library's call.
  int call_frame_ = LUA_NOREF;
  lua_Debug error_position_{};
  /// Those that have arrived without their SHA-1, by source.
  std::map<std::string, script, std::less<>> scripts_;
  std::map<std::string, script, std::less<>> by_hash_;
  size_t source_bytes_ = 0;
  bool has_run_out_of_memory_ = false;
  lua_sandbox sandbox_;
  lua_State* lua_ = sandbox_.lua();
};

bool interpreter::open() {
  auto open_libraries = [this] {
    open_bounded_library(lua_, random_);
    open_json(lua_);
    open_msgpack(lua_);
    open_struct(lua_);
    open_redis_api(lua_, client_);
    protect_globals(lua_);
    lua_pushlightuserdata(lua_, &error_position_);
    lua_pushcclosure(lua_, note_error_position, 1);
    error_handler_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
    lua_createtable(lua_, 3, 0);
    call_frame_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
  };
  return lua_ != nullptr && protect(open_libraries) == 0;
}

const interpreter::script* interpreter::compile(std::string_view source,
                                                size_t max_bytes,
                                                std::string& error) {
  sandbox_.limit(max_load_us, max_bytes);
  if (auto known = scripts_.find(source); known != scripts_.end())
    return &known->second;
  auto x = load(source, error);
  if (!x)
    return nullptr;
  // An atomic operation brings a source in this form, and later ones name it.
  if (source.size() >= core::min_shared_argument_bytes)
    by_hash_.emplace(network::sha1(source), *x);
  return &scripts_.emplace(source, std::move(*x)).first->second;
}

const interpreter::script*
interpreter::compile_by_hash(const script_request& request,
                             std::string& error) {
  sandbox_.limit(max_load_us, request.limits.bytes);
  if (const auto* known = find_by_hash(request.sha))
    return known;
  auto x = load(request.source, error);
  return x ? &by_hash_.emplace(request.sha, std::move(*x)).first->second
           : nullptr;
}

std::optional<interpreter::script> interpreter::load(std::string_view source,
                                                     std::string& error) {
  script result{core::read_script_header(source)};
  error = result.header.error;
  // The interpreter trusts compiled code.
  if (!source.empty() && source.front() == LUA_SIGNATURE[0])
    error = "ERR Error compiling script: precompiled Lua is not supported; "
            "send the source code";
  if (!error.empty())
    return std::nullopt;
  if (result.header.is_library) {
    error = load_library(source.substr(result.header.size), result);
    source_bytes_ += source.size();
    return error.empty() ? std::optional{std::move(result)} : std::nullopt;
  }
  auto code = protect([this, &result, &source] {
    if (sandbox_.load(source.substr(result.header.size)) != 0)
      lua_error(lua_);
    result.function = luaL_ref(lua_, LUA_REGISTRYINDEX);
  });
  if (sandbox_.stopped() != lua_sandbox::stop_reason::none)
    error = "ERR Error compiling script: compilation took too long; simplify "
            "the script";
  else if (code != 0)
    error = "ERR Error compiling script (new function): " + text_at(lua_, -1);
  if (!error.empty())
    return std::nullopt;
  source_bytes_ += source.size();
  return result;
}

std::string interpreter::load_library(std::string_view source, script& out) {
  auto is_compiled = false;
  // Each thread must get the same functions.
  random_ = 0;
  auto code = protect([this, &out, &source, &is_compiled] {
    if (sandbox_.load(source, "@user_function") != 0)
      lua_error(lua_);
    is_compiled = true;
    remove_global_arguments(lua_);
    reset_json_settings(lua_);
    reset_environment(lua_);
    run_library(lua_);
    out.function = luaL_ref(lua_, LUA_REGISTRYINDEX);
  });
  end_registration(lua_);
  if (sandbox_.stopped() != lua_sandbox::stop_reason::none)
    return "ERR Error registering functions: ERR FUNCTION LOAD timeout";
  if (code == 0)
    return {};
  sandbox_.lift_limits();
  return is_compiled ? "ERR Error registering functions: " + raised_text(lua_)
                     : "ERR Error compiling function: " + text_at(lua_, -1);
}

/// Leaves the result or the error on the stack, and returns the status.
int interpreter::call(const script& x, const script_request& request) {
  auto code = protect([this, &x, &request] {
    const auto& line = request.line;
    auto keys = static_cast<size_t>(core::to_integer(line[2]).value_or(0));
    reset_json_settings(lua_);
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, x.function);
    if (x.header.is_library)
      select_function(lua_, function_name(request));
    reset_environment(lua_);
    push_arguments(lua_, line, 3, 3 + keys);
    auto end = line.size() - (x.header.is_library ? 1 : 0);
    push_arguments(lua_, line, 3 + keys, std::max(end, 3 + keys));
    if (!x.header.is_library) {
      set_protected_global(lua_, "ARGV");
      return set_protected_global(lua_, "KEYS");
    }
    remove_global_arguments(lua_);
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, call_frame_);
    lua_insert(lua_, -4);
    for (int i = 3; i > 0; --i)
      lua_rawseti(lua_, -1 - i, i);
  });
  if (code != 0)
    return code;
  auto arguments = x.header.is_library ? 2 : 0;
  lua_rawgeti(lua_, LUA_REGISTRYINDEX,
              arguments > 0 ? call_frame_ : x.function);
  lua_rawgeti(lua_, LUA_REGISTRYINDEX, error_handler_);
  lua_insert(lua_, -2);
  if (arguments > 0) {
    for (int i = 1; i <= 3; ++i)
      lua_rawgeti(lua_, -i, i);
    lua_remove(lua_, -4);
  }
  if (request.limits.meter != nullptr)
    sandbox_.limit_time(*request.limits.meter);
  else
    sandbox_.limit_time(request.limits.cpu_us);
  return lua_pcall(lua_, arguments, 1, -2 - arguments);
}

script_outcome interpreter::failure(int code, const script& x,
                                    const script_request& request) {
  if (sandbox_.stopped() == lua_sandbox::stop_reason::time)
    return {reply::error("ERR Error running script: the script ran for too "
                         "long and was rolled back; the limit is "
                         + std::to_string(request.limits.cpu_us / 1'000)
                         + " ms"),
            true};
  has_run_out_of_memory_
    = code == LUA_ERRMEM
      || sandbox_.stopped() == lua_sandbox::stop_reason::memory;
  if (has_run_out_of_memory_)
    return {reply::error(
              "ERR Error running script: the script used too much memory and "
              "was rolled back; the limits are "
              + std::to_string(request.limits.bytes >> 20) + " MB, and "
              + std::to_string(lua_sandbox::max_block_bytes >> 20)
              + " MB for one string or table" + shared_limit_advice()),
            true};
  auto text = raised_text(lua_);
  if (error_position_.source != nullptr)
    text += " script: "
            + (x.header.is_library   ? std::string{function_name(request)}
               : request.sha.empty() ? network::sha1(request.line[1])
                                     : std::string{request.sha})
            + ", on " + error_position_.source + ':'
            + std::to_string(error_position_.currentline) + '.';
  return {reply::error(std::move(text))};
}

script_outcome interpreter::run(const script_request& request) {
  std::string error;
  const auto* x = request.sha.empty()
                    ? compile(request.line[1], request.limits.bytes, error)
                    : compile_by_hash(request, error);
  if (x == nullptr)
    return {reply::error(std::move(error))};
  auto no_writes
    = x->header.is_library
        ? (core::function_flags(request.line) & core::function_no_writes) != 0
        : x->header.no_writes;
  if (request.reads_only && x->header.size > 0 && !no_writes)
    return {reply::error(
      "ERR Can not execute a script with write flag using *_ro command.")};
  client_.commands = &request.commands;
  client_.run = &request.run;
  client_.reads_only = request.reads_only || no_writes;
  client_.source = request.line[1];
  random_ = request.random;
  error_position_.source = nullptr;
  auto code = call(*x, request);
  sandbox_.lift_limits();
  if (code != 0 || sandbox_.stopped() != lua_sandbox::stop_reason::none)
    return failure(code, *x, request);
  script_outcome result;
  result.answer = reply_at_top(lua_, client_.protocol, request.of_reply,
                               request.sink, result.reply_is_too_large);
  result.exceeded_limit = result.reply_is_too_large;
  return result;
}

std::unique_ptr<interpreter>& interpreter_of_thread() {
  thread_local std::unique_ptr<interpreter> result;
  return result;
}

/// Calls `f` with this thread's interpreter.
template <class F>
script_outcome with_interpreter(F f) {
  auto x = std::move(interpreter_of_thread());
  if (x == nullptr) {
    x = std::make_unique<interpreter>();
    if (!x->open())
      return {
        reply::error("ERR not enough memory to start the script: retry later")};
  }
  auto outcome = f(*x);
  if (x->finish())
    interpreter_of_thread() = std::move(x);
  return outcome;
}

} // namespace

script_outcome run_lua(const script_request& request) {
  return with_interpreter([&request](interpreter& x) {
    return x.run(request);
  });
}

const core::script_header* header_of_compiled_script(std::string_view sha) {
  const auto& own = interpreter_of_thread();
  const auto* x = own ? own->find_by_hash(sha) : nullptr;
  return x != nullptr ? &x->header : nullptr;
}

reply list_functions(const std::string& script,
                     std::vector<core::library_function>& out) {
  auto outcome = with_interpreter([&script, &out](interpreter& x) {
    std::string error;
    if (const auto* library = x.compile(script, script_limits{}.bytes, error))
      out = x.functions_of(*library);
    if (error.empty() && out.empty())
      error = "ERR No functions registered";
    return script_outcome{error.empty() ? reply{} : reply::error(error)};
  });
  return std::move(outcome.answer);
}

std::string compile_error(const std::string& source) {
  auto outcome = with_interpreter([&source](interpreter& x) {
    script_outcome result;
    x.compile(source, script_limits{}.bytes, result.answer.text);
    return result;
  });
  return std::move(outcome.answer.text);
}

} // namespace covey::redis
