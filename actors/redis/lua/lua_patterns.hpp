// The functions of Lua's string library that take a pattern.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Sets find, match, gmatch, gfind and gsub in the table on top of the stack.
void add_pattern_functions(lua_State* lua);

} // namespace covey::redis
