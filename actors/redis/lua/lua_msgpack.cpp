#include "covey/actors/redis/lua/lua_msgpack.hpp"

#include "covey/actors/redis/lua/lua_numbers.hpp"
#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"

#include <algorithm>
#include <cmath>

namespace covey::redis::msgpack {

namespace {

/// Deeper tables are packed as nil, which also ends cycles.
constexpr int max_packed_depth = 16;

/// The first byte of a value. The wider forms of a type follow the one listed.
enum tag : uint8_t {
  short_map = 0x80,
  short_array = 0x90,
  short_string = 0xa0,
  nil = 0xc0,
  no = 0xc2,
  yes = 0xc3,
  float32 = 0xca,
  float64 = 0xcb,
  unsigned8 = 0xcc,
  signed8 = 0xd0,
  string8 = 0xd9,
  array16 = 0xdc,
  map16 = 0xde,
  short_negative = 0xe0,
};

/// Collects the output in a userdata, which counts as the script's memory.
class packer {
public:
  explicit packer(lua_State* lua) : lua_(lua), slot_(lua_gettop(lua) + 1) {
    lua_pushnil(lua);
  }

  /// Appends the value on top of the stack, and pops it.
  void pack(int depth) {
    lua_sandbox::of(lua_).check_time();
    auto type = lua_type(lua_, -1);
    if (type == LUA_TSTRING)
      pack_string(string_argument(lua_, -1));
    else if (type == LUA_TNUMBER)
      pack_number(lua_tonumber(lua_, -1));
    else if (type == LUA_TBOOLEAN)
      put(lua_toboolean(lua_, -1) != 0 ? yes : no);
    else if (type == LUA_TTABLE && depth < max_packed_depth)
      pack_table(depth + 1);
    else
      put(nil);
    lua_pop(lua_, 1);
  }

  void push_result() {
    lua_pushlstring(lua_, data_, size_);
  }

private:
  char* extend(size_t bytes) {
    if (size_ + bytes > capacity_) {
      capacity_ = std::max(
        size_ + bytes,
        std::clamp<size_t>(2 * capacity_, 256, lua_sandbox::max_block_bytes));
      lua_sandbox::of(lua_).require_room(capacity_);
      auto* larger = static_cast<char*>(lua_newuserdata(lua_, capacity_));
      std::copy_n(data_, size_, larger);
      lua_replace(lua_, slot_);
      data_ = larger;
    }
    size_ += bytes;
    return data_ + size_ - bytes;
  }

  void put(uint64_t first, uint64_t bits = 0, size_t size = 0) {
    auto* out = extend(size + 1);
    *out = static_cast<char>(first);
    store_bits(bits, out + 1, size, true);
  }

  /// Uses the narrowest form that holds `magnitude`. `first` has `size` bytes.
  void put_narrowest(uint64_t first, size_t size, uint64_t bits,
                     uint64_t magnitude) {
    for (; size < 8 && magnitude >> (8 * size) != 0; size *= 2)
      ++first;
    put(first, bits, size);
  }

  void pack_string(std::string_view x) {
    if (x.size() < 32)
      put(short_string + x.size());
    else
      put_narrowest(string8, 1, x.size(), x.size());
    x.copy(extend(x.size()), x.size());
  }

  void pack_number(double x) {
    auto whole = truncate_number(x);
    auto bits = static_cast<uint64_t>(whole);
    if (static_cast<double>(whole) != x) {
      size_t size = float_of_bits(bits_of_float(x, 4), 4) == x ? 4 : 8;
      put(size == 4 ? float32 : float64, bits_of_float(x, size), size);
    } else if (whole >= -32 && whole < 128) {
      put(bits);
    } else if (whole > 0) {
      put_narrowest(unsigned8, 1, bits, bits);
    } else {
      put_narrowest(signed8, 1, bits, ~bits << 1);
    }
  }

  void pack_table(int depth) {
    luaL_checkstack(lua_, 5, "too many nested tables");
    uint64_t count = 0;
    double highest = 0;
    auto is_array = true;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; ++count) {
      lua_pop(lua_, 1);
      auto key = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
      is_array = is_array && key >= 1 && key == std::floor(key);
      highest = std::max(highest, key);
    }
    is_array = is_array && highest == static_cast<double>(count);
    if (count < 16)
      put((is_array ? short_array : short_map) + count);
    else
      put_narrowest(is_array ? array16 : map16, 2, count, count);
    if (is_array) {
      for (int i = 1; i <= highest; ++i) {
        lua_rawgeti(lua_, -1, i);
        pack(depth);
      }
      return;
    }
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      pack(depth);
      pack(depth);
    }
  }

  lua_State* lua_;
  int slot_;
  char* data_ = nullptr;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

/// Each level of nesting takes a slot of Lua's stack, which bounds recursion.
struct unpacker {
  lua_State* lua;
  std::string_view rest;

  std::string_view take(uint64_t size) {
    if (size > rest.size())
      luaL_error(lua, "Missing bytes in input.");
    auto result = rest.substr(0, size);
    rest.remove_prefix(result.size());
    return result;
  }

  uint64_t take_bits(size_t size) {
    return load_bits(take(size), true);
  }

  void push_string(uint64_t size) {
    auto x = take(size);
    lua_pushlstring(lua, x.data(), x.size());
  }

  void push_table(uint64_t count, bool is_map) {
    lua_newtable(lua);
    for (uint64_t i = 1; i <= count; ++i) {
      if (is_map)
        push_value();
      else
        lua_pushnumber(lua, static_cast<lua_Number>(i));
      push_value();
      lua_rawset(lua, -3);
    }
  }

  void push_value() {
    lua_sandbox::of(lua).check_time();
    luaL_checkstack(lua, 2,
                    "too many return values at once; use unpack_one or "
                    "unpack_limit instead.");
    auto x = take_bits(1);
    // The size of form x, if the form `first` of its type has `size` bytes.
    auto width = [x](tag first, size_t size) {
      return size << (x - first);
    };
    if (x < short_map || x >= short_negative) {
      lua_pushinteger(lua, extend_sign(x, 1));
    } else if (x < short_string) {
      push_table(x % 16, x < short_array);
    } else if (x < nil) {
      push_string(x - short_string);
    } else if (x == nil) {
      lua_pushnil(lua);
    } else if (x == no || x == yes) {
      lua_pushboolean(lua, x == yes ? 1 : 0);
    } else if (x == float32 || x == float64) {
      auto size = width(float32, 4);
      lua_pushnumber(lua, float_of_bits(take_bits(size), size));
    } else if (x >= unsigned8 && x < signed8) {
      // Values from 2^63 become negative, as in Redis.
      lua_pushinteger(lua, extend_sign(take_bits(width(unsigned8, 1)), 8));
    } else if (x >= signed8 && x < signed8 + 4) {
      auto size = width(signed8, 1);
      lua_pushinteger(lua, extend_sign(take_bits(size), size));
    } else if (x >= string8 && x < array16) {
      push_string(take_bits(width(string8, 1)));
    } else if (x >= array16) {
      push_table(take_bits(width(x < map16 ? array16 : map16, 2)), x >= map16);
    } else {
      luaL_error(lua, "Bad data format in input.");
    }
  }
};

int pack_arguments(lua_State* lua) {
  auto count = lua_gettop(lua);
  luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
  packer out{lua};
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    out.pack(0);
  }
  out.push_result();
  return 1;
}

/// Returns the next offset, or -1 at the end, and up to `limit` values. If both
/// numbers are 0, returns all values and no offset.
int unpack_values(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  auto input = string_argument(lua, 1);
  auto size = static_cast<int>(input.size());
  if (offset < 0 || limit < 0)
    return luaL_error(
      lua, "Invalid request to unpack with offset of %d and limit of %d.",
      static_cast<int>(offset), size);
  if (offset > size)
    return luaL_error(lua, "Start offset %d greater than input length %d.",
                      static_cast<int>(offset), size);
  lua_settop(lua, 1);
  auto takes_all = limit == 0 && offset == 0;
  unpacker in{lua, input.substr(static_cast<size_t>(offset))};
  while (!in.rest.empty() && (takes_all || limit-- > 0))
    in.push_value();
  if (!takes_all) {
    auto left = static_cast<int>(in.rest.size());
    lua_pushinteger(lua, left == 0 ? -1 : size - left);
    lua_insert(lua, 2);
  }
  return lua_gettop(lua) - 1;
}

int unpack_all(lua_State* lua) {
  return unpack_values(lua, 0, 0);
}

int unpack_one(lua_State* lua) {
  return unpack_values(lua, 1, luaL_optinteger(lua, 2, 0));
}

int unpack_limit(lua_State* lua) {
  auto limit = luaL_checkinteger(lua, 2);
  return unpack_values(lua, limit, luaL_optinteger(lua, 3, 0));
}

} // namespace

} // namespace covey::redis::msgpack

namespace covey::redis {

void open_msgpack(lua_State* lua) {
  const luaL_Reg functions[] = {{"pack", msgpack::pack_arguments},
                                {"unpack", msgpack::unpack_all},
                                {"unpack_one", msgpack::unpack_one},
                                {"unpack_limit", msgpack::unpack_limit},
                                {nullptr, nullptr}};
  luaL_register(lua, "cmsgpack", functions);
  lua_pop(lua, 1);
}

} // namespace covey::redis
