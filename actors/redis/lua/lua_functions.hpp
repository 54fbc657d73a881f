// redis.register_function, and the table of a library's functions.

#pragma once

#include "covey/core/redis/function_catalog.hpp"

#include <lua.hpp>

namespace covey::redis {

/// Runs the compiled library on top of the stack, and replaces it with the
/// table of its functions. May raise a Lua error.
void run_library(lua_State* lua);

/// redis.register_function. It fails outside `run_library`.
int register_function(lua_State* lua);

/// Replaces the library's table on top of the stack with the function of this
/// name. May raise a Lua error.
void select_function(lua_State* lua, std::string_view name);

/// Describes the functions in the library's table on top of the stack, ordered
/// by name. It raises no error.
std::vector<core::library_function> functions_at_top(lua_State* lua);

/// Call it after an error in `run_library`. It raises no error.
void end_registration(lua_State* lua);

} // namespace covey::redis
