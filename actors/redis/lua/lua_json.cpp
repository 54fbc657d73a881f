#include "covey/actors/redis/lua/lua_json.hpp"

#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>

extern "C" {
#include <lua-cjson.h>
}

// CJSON builds its text in buffers from malloc, and cannot be interrupted. The
// wrappers here check the size of these buffers first, and ensure that no Lua
// error skips the code that frees them.

namespace covey::redis {

namespace {

constexpr int max_json_depth = 1'000;
/// With 14 digits, a sign, an exponent, and the quotes of a key.
constexpr size_t max_json_number_bytes = 23;
/// "null" or "false".
constexpr size_t max_json_word_bytes = 5;

// The upvalues of the wrappers.
constexpr int json_original = lua_upvalueindex(1);
constexpr int json_sparse_settings = lua_upvalueindex(2);

// Keys in the registry.
constexpr const char* json_settings = "cjson settings";
constexpr const char* json_defaults = "cjson defaults";

size_t quoted_bytes(std::string_view text) {
  auto result = text.size() + 2;
  for (unsigned char c : text)
    result += c < ' ' || c == 0x7f                ? 5
              : c == '"' || c == '\\' || c == '/' ? 1
                                                  : 0;
  return result;
}

/// An upper bound on the length of the array that CJSON writes, with null in
/// the gaps, for a table with these positive integer keys.
size_t padded_length(lua_State* lua, double count, double highest) {
  lua_pushvalue(lua, json_sparse_settings);
  lua_call(lua, 0, 3);
  auto ratio = lua_tonumber(lua, -2);
  auto always_allowed = lua_tonumber(lua, -1);
  lua_pop(lua, 3);
  if (ratio > 0)
    highest = std::min(highest, std::max(count * ratio, always_allowed));
  return static_cast<size_t>(std::min<double>(highest, INT32_MAX));
}

void measure_json(lua_State* lua, int depth, size_t& bytes);

void measure_json_table(lua_State* lua, int depth, size_t& bytes) {
  if (depth > max_json_depth)
    luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
  luaL_checkstack(lua, 5, "too many nested tables");
  size_t count = 0;
  size_t indexes = 0;
  double highest = 0;
  lua_pushnil(lua);
  for (; lua_next(lua, -2) != 0; ++count) {
    measure_json(lua, depth, bytes);
    lua_pop(lua, 1);
    auto index = lua_type(lua, -1) == LUA_TNUMBER ? lua_tonumber(lua, -1) : 0;
    if (index >= 1 && index == std::floor(index)) {
      ++indexes;
      highest = std::max(highest, index);
    } else {
      measure_json(lua, depth, bytes);
    }
  }
  bytes += 2;
  auto is_array = indexes == count;
  if (is_array && highest == static_cast<double>(count))
    return;
  // The table may become an object, with its indexes as keys.
  bytes += indexes * (max_json_number_bytes + 1);
  if (is_array)
    bytes += padded_length(lua, static_cast<double>(count), highest)
             * max_json_word_bytes;
}

/// Adds an upper bound on the text of the value on top of the stack and its
/// separator. Stops the script as soon as there is no room for the total.
void measure_json(lua_State* lua, int depth, size_t& bytes) {
  switch (lua_type(lua, -1)) {
    case LUA_TTABLE:
      measure_json_table(lua, depth + 1, bytes);
      break;
    case LUA_TSTRING:
      bytes += quoted_bytes(string_argument(lua, -1));
      break;
    case LUA_TNUMBER:
      bytes += max_json_number_bytes;
      break;
    default:
      bytes += max_json_word_bytes;
  }
  lua_sandbox::of(lua).require_room(++bytes);
}

int call_cjson(lua_State* lua, std::string_view input) {
  lua_pushvalue(lua, json_original);
  lua_pushvalue(lua, 1);
  if (lua_sandbox::of(lua).call_without_failed_allocations(input) != 0)
    return luaL_error(lua, "%s", lua_tostring(lua, -1));
  return 1;
}

int encode_json(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  size_t bytes = 0;
  measure_json(lua, 0, bytes);
  return call_cjson(lua, {});
}

int decode_json(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  auto text = string_argument(lua, 1);
  lua_sandbox::of(lua).require_room(text.size());
  return call_cjson(lua, text);
}

/// cjson.encode_keep_buffer, which has no effect.
int ignore_keep_buffer(lua_State* lua) {
  if (!lua_isboolean(lua, 1))
    lua_pushboolean(lua, std::strcmp(luaL_optstring(lua, 1, "on"), "on") == 0);
  return 1;
}

/// cjson.new.
int new_json(lua_State* lua) {
  lua_pushcfunction(lua, luaopen_cjson);
  lua_call(lua, 0, 1);
  lua_getfield(lua, -1, "encode_keep_buffer");
  lua_pushboolean(lua, 0);
  lua_call(lua, 1, 0);
  for (auto x : {luaL_Reg{"encode", encode_json}, {"decode", decode_json}}) {
    lua_getfield(lua, -1, x.name);
    lua_getfield(lua, -2, "encode_sparse_array");
    lua_pushcclosure(lua, x.func, 2);
    lua_setfield(lua, -2, x.name);
  }
  const luaL_Reg replaced[] = {{"encode_keep_buffer", ignore_keep_buffer},
                               {"new", new_json},
                               {nullptr, nullptr}};
  luaL_register(lua, nullptr, replaced);
  return 1;
}

} // namespace

void open_json(lua_State* lua) {
  new_json(lua);
  // The settings are a userdata that CJSON's functions share. Without a kept
  // buffer it owns no memory, so a copy of its bytes can restore it.
  lua_getfield(lua, -1, "encode_max_depth");
  if (lua_getupvalue(lua, -1, 1) == nullptr
      || lua_type(lua, -1) != LUA_TUSERDATA)
    luaL_error(lua, "this version of lua-cjson is not supported");
  lua_pushlstring(lua, static_cast<const char*>(lua_touserdata(lua, -1)),
                  lua_objlen(lua, -1));
  lua_setfield(lua, LUA_REGISTRYINDEX, json_defaults);
  lua_setfield(lua, LUA_REGISTRYINDEX, json_settings);
  lua_pop(lua, 1);
  lua_setglobal(lua, "cjson");
}

void reset_json_settings(lua_State* lua) {
  lua_getfield(lua, LUA_REGISTRYINDEX, json_settings);
  lua_getfield(lua, LUA_REGISTRYINDEX, json_defaults);
  auto defaults = string_argument(lua, -1);
  std::memcpy(lua_touserdata(lua, -2), defaults.data(), defaults.size());
  lua_pop(lua, 2);
}

} // namespace covey::redis
