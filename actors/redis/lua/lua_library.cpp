#include "covey/actors/redis/lua/lua_library.hpp"

#include "covey/actors/redis/lua/lua_patterns.hpp"

#include <cmath>
#include <cstddef>
#include <initializer_list>

extern "C" {
#include <lua-bitop.h>
}

namespace covey::redis {

namespace {

constexpr size_t longest_repeat = 1 << 20;
/// More than fit into the memory of a script.
constexpr int64_t max_shifted_elements = 1 << 20;

/// string.rep.
int repeat(lua_State* lua) {
  size_t size = 0;
  const auto* text = luaL_checklstring(lua, 1, &size);
  auto n = luaL_checkint(lua, 2);
  if (n > 0 && size > longest_repeat / static_cast<size_t>(n))
    return luaL_error(lua, "the resulting string is too long: string.rep "
                           "returns at most 1 MB");
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  for (; n > 0 && size > 0; --n)
    luaL_addlstring(&out, text, size);
  luaL_pushresult(&out);
  return 1;
}

/// pcall, but that an error of redis.call is its text, as in Redis.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  auto failed = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0) != 0;
  if (failed && lua_istable(lua, -1)) {
    lua_pushstring(lua, "err");
    lua_rawget(lua, -2);
    lua_remove(lua, lua_isstring(lua, -1) != 0 ? -2 : -1);
  }
  lua_pushboolean(lua, failed ? 0 : 1);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

/// xpcall. Lua calls the handler where the error is raised, which for a timeout
/// is inside the hook, with hooks disabled. This one unwinds the stack first.
int call_with_handler(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_pushboolean(lua, 1);
  lua_pushvalue(lua, 1);
  if (lua_pcall(lua, 0, LUA_MULTRET, 0) == 0)
    return lua_gettop(lua) - 2;
  lua_pushboolean(lua, 0);
  lua_pushvalue(lua, 2);
  lua_pushvalue(lua, 4);
  lua_pcall(lua, 1, 1, 0);
  return 2;
}

int table_length(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

/// The range check of Lua's own unpack overflows.
int checked_unpack(lua_State* lua) {
  int64_t last = luaL_optint(lua, 3, table_length(lua));
  if (last - luaL_optint(lua, 2, 1) >= LUAI_MAXCSTACK)
    return luaL_error(lua, "too many results to unpack");
  return call_wrapped(lua);
}

/// table.insert and table.remove take a position if they have `Arguments`, and
/// visit every index from there to the end, however sparse the table is.
template <int Arguments>
int checked_shift(lua_State* lua) {
  if (lua_gettop(lua) >= Arguments) {
    int64_t length = table_length(lua);
    luaL_argcheck(lua,
                  length - luaL_optint(lua, 2, length) <= max_shifted_elements,
                  2, "position out of bounds");
  }
  return call_wrapped(lua);
}

int less_than(lua_State* lua) {
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

/// With a comparison function, each comparison checks the time limit.
int interruptible_sort(lua_State* lua) {
  if (lua_isnoneornil(lua, 2)) {
    lua_settop(lua, 1);
    lua_pushcfunction(lua, less_than);
  }
  return call_wrapped(lua);
}

/// bit.tohex overruns its buffer if the width is -2^31.
int checked_tohex(lua_State* lua) {
  if (lua_isnumber(lua, 2) != 0 && !(std::abs(lua_tonumber(lua, 2)) <= 8)) {
    lua_pushinteger(lua, lua_tonumber(lua, 2) < 0 ? -8 : 8);
    lua_replace(lua, 2);
  }
  return call_wrapped(lua);
}

uint64_t& random_state(lua_State* lua) {
  return *static_cast<uint64_t*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

/// math.random, with the generator of POSIX's lrand48, as in Redis.
int draw_random(lua_State* lua) {
  auto& state = random_state(lua);
  state = (state * 0x5deece66d + 0xb) & ((uint64_t{1} << 48) - 1);
  auto fraction = static_cast<double>((state >> 17) % INT32_MAX) / INT32_MAX;
  auto count = lua_gettop(lua);
  if (count > 2)
    return luaL_error(lua, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(lua, fraction);
    return 1;
  }
  double low = count == 2 ? luaL_checkint(lua, 1) : 1;
  double high = luaL_checkint(lua, count);
  luaL_argcheck(lua, low <= high, count, "interval is empty");
  lua_pushnumber(lua, low + std::floor(fraction * (high - low + 1)));
  return 1;
}

int seed_random(lua_State* lua) {
  auto seed = static_cast<uint32_t>(luaL_checkinteger(lua, 1));
  random_state(lua) = uint64_t{seed} << 16 | 0x330e;
  return 0;
}

} // namespace

void wrap_function(lua_State* lua, const char* name, lua_CFunction wrapper) {
  lua_getfield(lua, -1, name);
  lua_pushcclosure(lua, wrapper, 1);
  lua_setfield(lua, -2, name);
}

int call_wrapped(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

void open_bounded_library(lua_State* lua, uint64_t& random) {
  const luaL_Reg libraries[] = {{"", luaopen_base},
                                {LUA_TABLIBNAME, luaopen_table},
                                {LUA_STRLIBNAME, luaopen_string},
                                {LUA_MATHLIBNAME, luaopen_math},
                                {"bit", luaopen_bit}};
  for (const auto& x : libraries) {
    lua_pushcfunction(lua, x.func);
    lua_pushstring(lua, x.name);
    lua_call(lua, 1, 0);
  }
  // What reads files, or code that no check has seen.
  for (const auto* name : {"dofile", "loadfile", "load", "loadstring", "print",
                           "newproxy", "collectgarbage", "coroutine"}) {
    lua_pushnil(lua);
    lua_setglobal(lua, name);
  }
  lua_getglobal(lua, LUA_STRLIBNAME);
  lua_pushnil(lua);
  lua_setfield(lua, -2, "dump");
  lua_pushcfunction(lua, repeat);
  lua_setfield(lua, -2, "rep");
  add_pattern_functions(lua);
  lua_getglobal(lua, LUA_MATHLIBNAME);
  for (auto x :
       {luaL_Reg{"random", draw_random}, {"randomseed", seed_random}}) {
    lua_pushlightuserdata(lua, &random);
    lua_pushcclosure(lua, x.func, 1);
    lua_setfield(lua, -2, x.name);
  }
  lua_getglobal(lua, "bit");
  wrap_function(lua, "tohex", checked_tohex);
  lua_getglobal(lua, LUA_TABLIBNAME);
  wrap_function(lua, "insert", checked_shift<3>);
  wrap_function(lua, "remove", checked_shift<2>);
  wrap_function(lua, "sort", interruptible_sort);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  wrap_function(lua, "unpack", checked_unpack);
  lua_pop(lua, 5);
  lua_register(lua, "pcall", protected_call);
  lua_register(lua, "xpcall", call_with_handler);
}

} // namespace covey::redis
