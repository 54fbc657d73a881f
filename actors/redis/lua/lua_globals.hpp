// Read-only globals and libraries, so that scripts can share a Lua state.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Hides the globals, and the libraries among them, behind empty proxy tables
/// that refuse writes. Reading an undefined global becomes an error. Call this
/// once, after opening all libraries. May raise a Lua error, as may the others.
void protect_globals(lua_State* lua);

/// Pops a value and makes it a global, despite the protection.
void set_protected_global(lua_State* lua, const char* name);

/// Undoes a script's calls of setfenv, for the thread and for the function on
/// top of the stack.
void reset_environment(lua_State* lua);

} // namespace covey::redis
