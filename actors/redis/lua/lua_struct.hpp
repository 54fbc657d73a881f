// The library `struct`: binary records that a format string describes.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Sets the global `struct`. May raise a Lua error.
void open_struct(lua_State* lua);

} // namespace covey::redis
