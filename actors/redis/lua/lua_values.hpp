// Conversions between Redis replies and Lua values.

#pragma once

#include "covey/core/values/reply_sink.hpp"

#include <cstddef>
#include <lua.hpp>
#include <string>
#include <string_view>

namespace covey::redis {

void push(lua_State* lua, std::string_view x);
/// As Redis converts a reply for a script that uses RESP `protocol`.
void push(lua_State* lua, const core::reply& x, int protocol);
/// Pushes a table with one field.
void push_field(lua_State* lua, const char* name, std::string_view text);

/// Like luaL_checklstring. A zero byte follows the result.
std::string_view string_argument(lua_State* lua, int index);
/// Empty unless the value is a string or a number.
std::string text_at(lua_State* lua, int index);

// These run no metamethods, so they are safe outside protected mode.

/// If the table on top of the stack has a string in that field, copies it to
/// `out` and returns true.
bool read_field(lua_State* lua, const char* name, std::string& out);

struct reply_limits {
  size_t items = 100'000;
  size_t bytes = 16 << 20;
};

/// The value on top of the stack as the reply of a script that uses RESP
/// `protocol`, or an error that sets `is_too_large`. With a sink, the result
/// may be a `written_reply`.
core::reply reply_at_top(lua_State* lua, int protocol, reply_limits limits,
                         core::reply_sink* sink, bool& is_too_large);

} // namespace covey::redis
