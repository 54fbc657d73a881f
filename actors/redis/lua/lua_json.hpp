// Lua CJSON, kept within the limits of the sandbox.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Sets the global `cjson`. May raise a Lua error.
void open_json(lua_State* lua);

/// Undoes what a script has done with cjson's configuration functions.
void reset_json_settings(lua_State* lua);

} // namespace covey::redis
