// The library `cmsgpack`: MessagePack, as Redis 7.0 reads and writes it.

#pragma once

#include <lua.hpp>

namespace covey::redis {

/// Sets the global `cmsgpack`. May raise a Lua error.
void open_msgpack(lua_State* lua);

} // namespace covey::redis
