#include "covey/actors/redis/lua/lua_globals.hpp"

#include "covey/actors/redis/lua/lua_library.hpp"

namespace covey::redis {

namespace {

// Their addresses are keys in the registry.
char hidden_globals = 0;
char globals_proxy = 0;

constexpr const char* read_only_table = "Attempt to modify a readonly table";

/// Its address is the key of the hidden table in a proxy's metatable.
char hidden_table_key = 0;

/// Moves the value on top of the stack into the registry.
void register_as(lua_State* lua, char& key) {
  lua_pushlightuserdata(lua, &key);
  lua_insert(lua, -2);
  lua_rawset(lua, LUA_REGISTRYINDEX);
}

void push_registered(lua_State* lua, char& key) {
  lua_pushlightuserdata(lua, &key);
  lua_rawget(lua, LUA_REGISTRYINDEX);
}

int refuse_assignment(lua_State* lua) {
  return luaL_error(lua, read_only_table);
}

int refuse_undefined_global(lua_State* lua) {
  return luaL_error(
    lua, "Script attempted to access nonexistent global variable '%s'",
    luaL_checkstring(lua, 2));
}

/// Replaces the table on top of the stack with a proxy for it.
void make_proxy(lua_State* lua) {
  lua_newtable(lua);
  lua_newtable(lua);
  lua_pushlightuserdata(lua, &hidden_table_key);
  lua_pushvalue(lua, -4);
  lua_rawset(lua, -3);
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, refuse_assignment);
  lua_setfield(lua, -2, "__newindex");
  lua_pushboolean(lua, 0);
  lua_setfield(lua, -2, "__metatable");
  lua_setmetatable(lua, -2);
  lua_replace(lua, -2);
}

/// If argument 1 is a proxy, pushes its hidden table and returns true.
bool push_hidden_table(lua_State* lua) {
  if (lua_gettop(lua) == 0 || lua_getmetatable(lua, 1) == 0)
    return false;
  lua_pushlightuserdata(lua, &hidden_table_key);
  lua_rawget(lua, -2);
  lua_remove(lua, -2);
  if (lua_istable(lua, -1))
    return true;
  lua_pop(lua, 1);
  return false;
}

/// For functions that change a table without consulting its metatable.
int refuse_proxy(lua_State* lua) {
  if (push_hidden_table(lua)) {
    lua_pushstring(lua, read_only_table);
    return lua_error(lua);
  }
  // The wrapped function may have an upvalue of its own.
  return lua_tocfunction(lua, lua_upvalueindex(2))(lua);
}

void guard_function(lua_State* lua, const char* name) {
  lua_getfield(lua, -1, name);
  if (lua_getupvalue(lua, -1, 1) == nullptr)
    lua_pushnil(lua);
  lua_insert(lua, -2);
  lua_pushcclosure(lua, refuse_proxy, 2);
  lua_setfield(lua, -2, name);
}

/// For functions that read a table without consulting its metatable.
int read_through_proxy(lua_State* lua) {
  if (push_hidden_table(lua))
    lua_replace(lua, 1);
  return call_wrapped(lua);
}

/// pairs. Its upvalue is the global `next`, which reads through proxies.
int iterate_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

/// Makes getmetatable return a proxy for the metatable of strings.
void protect_string_metatable(lua_State* lua) {
  lua_pushliteral(lua, "");
  lua_getmetatable(lua, -1);
  lua_newtable(lua);
  lua_getglobal(lua, LUA_STRLIBNAME);
  lua_setfield(lua, -2, "__index");
  make_proxy(lua);
  lua_setfield(lua, -2, "__metatable");
  lua_pop(lua, 2);
}

} // namespace

void protect_globals(lua_State* lua) {
  lua_getglobal(lua, LUA_TABLIBNAME);
  guard_function(lua, "insert");
  lua_pop(lua, 1);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  guard_function(lua, "rawset");
  guard_function(lua, "setmetatable");
  wrap_function(lua, "rawget", read_through_proxy);
  wrap_function(lua, "next", read_through_proxy);
  lua_getglobal(lua, "next");
  lua_pushcclosure(lua, iterate_pairs, 1);
  lua_setglobal(lua, "pairs");
  // This includes _G.
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
    if (!lua_istable(lua, -1))
      continue;
    lua_pushvalue(lua, -2);
    lua_pushvalue(lua, -2);
    make_proxy(lua);
    lua_rawset(lua, LUA_GLOBALSINDEX);
  }
  protect_string_metatable(lua);
  lua_newtable(lua);
  lua_pushcfunction(lua, refuse_undefined_global);
  lua_setfield(lua, -2, "__index");
  lua_setmetatable(lua, -2);
  register_as(lua, hidden_globals);
  lua_getglobal(lua, "_G");
  register_as(lua, globals_proxy);
}

void set_protected_global(lua_State* lua, const char* name) {
  push_registered(lua, hidden_globals);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
  lua_pop(lua, 1);
}

void reset_environment(lua_State* lua) {
  push_registered(lua, globals_proxy);
  lua_pushvalue(lua, -1);
  lua_replace(lua, LUA_GLOBALSINDEX);
  lua_setfenv(lua, -2);
}

} // namespace covey::redis
