#include "covey/actors/redis/lua/lua_functions.hpp"

#include "covey/actors/redis/lua/lua_values.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

/// Its address is the key in the registry of the table that is being filled.
char registered_functions_key = 0;

/// The positions in the entry of a function, and on the stack of
/// `register_function`.
enum entry_part : int {
  name_part = 1,
  callback_part,
  description_part,
  flags_part
};

int refuse_function(lua_State* lua, const char* text) {
  lua_pushstring(lua, text);
  return lua_error(lua);
}

/// Replaces the table at index 1 with its four parts.
void unpack_named_arguments(lua_State* lua) {
  constexpr std::array<std::string_view, 4> names{"function_name", "callback",
                                                  "description", "flags"};
  if (!lua_istable(lua, 1))
    refuse_function(lua, "calling redis.register_function with a single "
                         "argument is only applicable to Lua table "
                         "(representing named arguments).");
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1))
    if (lua_type(lua, -2) != LUA_TSTRING
        || std::count(names.begin(), names.end(), string_argument(lua, -2))
             == 0)
      refuse_function(lua, "unknown argument given to redis.register_function");
  for (auto name : names) {
    push(lua, name);
    lua_rawget(lua, 1);
  }
  lua_remove(lua, 1);
  if (!lua_isnil(lua, name_part) && lua_isstring(lua, name_part) == 0)
    refuse_function(lua, "function_name argument given to "
                         "redis.register_function must be a string");
  if (!lua_isnil(lua, callback_part) && !lua_isfunction(lua, callback_part))
    refuse_function(lua, "callback argument given to redis.register_function "
                         "must be a function");
  if (lua_isnil(lua, name_part))
    refuse_function(
      lua, "redis.register_function must get a function name argument");
  if (lua_isnil(lua, callback_part))
    refuse_function(lua,
                    "redis.register_function must get a callback argument");
  if (!lua_isnil(lua, description_part)
      && lua_isstring(lua, description_part) == 0)
    refuse_function(lua, "description argument given to "
                         "redis.register_function must be a string");
}

int read_function_flags(lua_State* lua) {
  if (lua_isnil(lua, flags_part))
    return 0;
  if (!lua_istable(lua, flags_part))
    refuse_function(lua, "flags argument to redis.register_function must be a "
                         "table representing function flags");
  const auto& names = core::function_flag_names;
  int result = 0;
  for (lua_pushnil(lua); lua_next(lua, flags_part) != 0; lua_pop(lua, 1)) {
    const auto* found
      = lua_type(lua, -1) == LUA_TSTRING
          ? std::find(names.begin(), names.end(), string_argument(lua, -1))
          : names.end();
    if (found == names.end())
      refuse_function(lua, "unknown flag given");
    result |= 1 << (found - names.begin());
  }
  return result;
}

} // namespace

void run_library(lua_State* lua) {
  lua_newtable(lua);
  lua_pushlightuserdata(lua, &registered_functions_key);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, LUA_REGISTRYINDEX);
  lua_insert(lua, -2);
  lua_call(lua, 0, 0);
  end_registration(lua);
}

void end_registration(lua_State* lua) {
  lua_pushlightuserdata(lua, &registered_functions_key);
  lua_rawget(lua, LUA_REGISTRYINDEX);
  // Setting a new key could allocate.
  if (!lua_isnil(lua, -1)) {
    lua_pushlightuserdata(lua, &registered_functions_key);
    lua_pushnil(lua);
    lua_rawset(lua, LUA_REGISTRYINDEX);
  }
  lua_pop(lua, 1);
}

int register_function(lua_State* lua) {
  if (lua_gettop(lua) == 1)
    unpack_named_arguments(lua);
  else if (lua_gettop(lua) != 2)
    refuse_function(lua,
                    "wrong number of arguments to redis.register_function");
  else if (lua_isstring(lua, name_part) == 0)
    refuse_function(
      lua, "first argument to redis.register_function must be a string");
  else if (!lua_isfunction(lua, callback_part))
    refuse_function(
      lua, "second argument to redis.register_function must be a function");
  lua_settop(lua, flags_part);
  if (!core::is_library_name(string_argument(lua, name_part)))
    refuse_function(lua, core::bad_library_name);
  if (!lua_isnil(lua, description_part))
    string_argument(lua, description_part);
  lua_pushinteger(lua, read_function_flags(lua));
  lua_replace(lua, flags_part);
  lua_pushlightuserdata(lua, &registered_functions_key);
  lua_rawget(lua, LUA_REGISTRYINDEX);
  if (lua_isnil(lua, -1))
    refuse_function(
      lua,
      "redis.register_function can only be called on FUNCTION LOAD command");
  lua_pushvalue(lua, name_part);
  lua_rawget(lua, -2);
  if (!lua_isnil(lua, -1))
    refuse_function(lua, "Function already exists in the library");
  lua_pop(lua, 1);
  lua_pushvalue(lua, name_part);
  lua_createtable(lua, flags_part, 0);
  for (int i = name_part; i <= flags_part; ++i) {
    lua_pushvalue(lua, i);
    lua_rawseti(lua, -2, i);
  }
  lua_rawset(lua, -3);
  return 0;
}

void select_function(lua_State* lua, std::string_view name) {
  push(lua, name);
  lua_rawget(lua, -2);
  if (lua_isnil(lua, -1))
    refuse_function(lua, "Function not found");
  lua_rawgeti(lua, -1, callback_part);
  lua_replace(lua, -3);
  lua_pop(lua, 1);
}

std::vector<core::library_function> functions_at_top(lua_State* lua) {
  std::vector<core::library_function> result;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 3)) {
    auto& x = result.emplace_back();
    x.name = text_at(lua, -2);
    lua_rawgeti(lua, -1, description_part);
    if (!lua_isnil(lua, -1))
      x.description = text_at(lua, -1);
    lua_rawgeti(lua, -2, flags_part);
    x.flags = static_cast<uint8_t>(lua_tointeger(lua, -1));
  }
  std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
    return x.name < y.name;
  });
  return result;
}

} // namespace covey::redis
