// The part of Lua's standard library that scripts may use, and `bit`.

#pragma once

#include <cstdint>
#include <lua.hpp>

namespace covey::redis {

/// Opens the base, table, string, math and bit libraries. Lua cannot interrupt
/// a C function, so those whose running time is not proportional to the
/// script's memory are replaced or removed. `random` is the state of
/// math.random, and outlives `lua`. May raise a Lua error.
void open_bounded_library(lua_State* lua, uint64_t& random);

/// Replaces the C function `name` of the table on top of the stack. `wrapper`
/// checks the arguments and ends with `call_wrapped`.
void wrap_function(lua_State* lua, const char* name, lua_CFunction wrapper);
int call_wrapped(lua_State* lua);

} // namespace covey::redis
