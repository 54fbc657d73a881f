// The part of Lua's standard library that scripts may use.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Opens the base, table, string and math libraries. Lua cannot interrupt a C
/// function, so those whose running time is not proportional to the script's
/// memory are replaced or removed. May raise a Lua error.
void open_bounded_library(lua_State* lua);

} // namespace covey::redis
