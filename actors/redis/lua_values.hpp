// Values of Redis as Lua has them, and back.

#pragma once

#include "covey/core/redis/reply.hpp"

#include <cstddef>
#include <lua.hpp>
#include <string>

namespace covey::redis {

void push(lua_State* lua, const std::string& x);
/// As Redis converts them: a missing value is false.
void push(lua_State* lua, const core::reply& x);

std::string text_at(lua_State* lua, int index);
/// True if the table at the top has that field, which is taken into `out`. Not
/// by what the script may have put in the way: an error here ends the process.
bool read_field(lua_State* lua, const char* name, std::string& out);
/// The value at the top, as an answer: without what is beyond `most_bytes`, or
/// too many values.
core::reply reply_at_top(lua_State* lua, size_t most_bytes);

} // namespace covey::redis
