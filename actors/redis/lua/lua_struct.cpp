#include "covey/actors/redis/lua/lua_struct.hpp"

#include "covey/actors/redis/lua/lua_numbers.hpp"
#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace covey::redis::records {

namespace {

constexpr size_t max_integer_bytes = 32;

struct field {
  enum class type : uint8_t {
    signed_integer,
    unsigned_integer,
    real,
    padding,
    /// With size 0, the length is that of the argument or the previous field.
    bytes,
    zero_terminated,
  };
  type is;
  size_t size;
};

/// Reads the format in argument 1. The defaults are those of x86-64.
class format_reader {
public:
  explicit format_reader(lua_State* lua)
    : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  std::optional<field> next() {
    while (*rest_ != '\0') {
      lua_sandbox::of(lua_).check_time();
      if (auto result = read_option(*rest_++))
        return result;
    }
    return std::nullopt;
  }

  /// The number of bytes that align `x` if it comes at `offset`.
  size_t gap_before(const field& x, size_t offset) const {
    if (x.size == 0 || x.is == field::type::bytes)
      return 0;
    auto unit = std::min(x.size, alignment_);
    return (unit - (offset & (unit - 1))) & (unit - 1);
  }

  bool is_big_endian() const {
    return is_big_endian_;
  }

private:
  size_t read_size(size_t otherwise) {
    const auto* first = rest_;
    size_t result = 0;
    for (; *rest_ >= '0' && *rest_ <= '9'; ++rest_) {
      result = result * 10 + static_cast<size_t>(*rest_ - '0');
      if (result > INT32_MAX)
        luaL_error(lua_, "integral size overflow");
    }
    return rest_ == first ? otherwise : result;
  }

  field integer(char option, size_t size) {
    if (size > max_integer_bytes)
      luaL_error(lua_, "integral size %d is larger than limit of %d",
                 static_cast<int>(size), static_cast<int>(max_integer_bytes));
    return {option >= 'a' ? field::type::signed_integer
                          : field::type::unsigned_integer,
            size};
  }

  /// Nothing for an option that only affects later fields.
  std::optional<field> read_option(char option) {
    switch (option) {
      case 'b':
      case 'B':
        return integer(option, 1);
      case 'h':
      case 'H':
        return integer(option, 2);
      case 'i':
      case 'I':
        return integer(option, read_size(4));
      case 'l':
      case 'L':
      case 'T':
        return integer(option, 8);
      case 'f':
        return field{field::type::real, 4};
      case 'd':
        return field{field::type::real, 8};
      case 'x':
        return field{field::type::padding, 1};
      case 'c':
        return field{field::type::bytes, read_size(1)};
      case 's':
        return field{field::type::zero_terminated, 0};
      case '<':
      case '>':
        is_big_endian_ = option == '>';
        break;
      case '!':
        alignment_ = read_size(8);
        if (alignment_ == 0 || (alignment_ & (alignment_ - 1)) != 0)
          luaL_error(lua_, "alignment %d is not a power of 2",
                     static_cast<int>(alignment_));
        break;
      case ' ':
        break;
      default:
        luaL_argerror(
          lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", option));
    }
    return std::nullopt;
  }

  lua_State* lua_;
  const char* rest_;
  size_t alignment_ = 1;
  bool is_big_endian_ = false;
};

uint64_t bits_of_field(const field& x, double number) {
  if (x.is == field::type::real)
    return bits_of_float(number, x.size);
  if (number >= 0x1p63)
    return number < 0x1p64 ? static_cast<uint64_t>(number) : 0;
  return static_cast<uint64_t>(truncate_number(number));
}

int pack_record(lua_State* lua) {
  format_reader format{lua};
  // A missing argument must not be mistaken for a part of the buffer.
  lua_pushnil(lua);
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  size_t offset = 0;
  auto append = [&out, &offset](const char* data, size_t size) {
    luaL_addlstring(&out, data, size);
    offset += size;
  };
  auto argument = 2;
  while (auto x = format.next()) {
    std::array<char, max_integer_bytes> bytes{};
    append(bytes.data(), format.gap_before(*x, offset));
    if (x->is == field::type::zero_terminated) {
      auto text = string_argument(lua, argument++);
      append(text.data(), text.size());
      append(bytes.data(), 1);
    } else if (x->is == field::type::bytes) {
      auto text = string_argument(lua, argument++);
      luaL_argcheck(lua, text.size() >= x->size, argument, "string too short");
      append(text.data(), x->size == 0 ? text.size() : x->size);
    } else {
      if (x->is != field::type::padding)
        store_bits(bits_of_field(*x, luaL_checknumber(lua, argument++)),
                   bytes.data(), x->size, format.is_big_endian());
      append(bytes.data(), x->size);
    }
  }
  luaL_pushresult(&out);
  return 1;
}

double number_of_field(const field& x, uint64_t bits) {
  if (x.is == field::type::real)
    return float_of_bits(bits, x.size);
  return x.is == field::type::signed_integer && x.size > 0
           ? static_cast<double>(extend_sign(bits, x.size))
           : static_cast<double>(bits);
}

int unpack_record(lua_State* lua) {
  constexpr int arguments = 3;
  format_reader format{lua};
  auto data = string_argument(lua, 2);
  auto position = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, position != 0, 3, "offset must be 1 or greater");
  lua_settop(lua, arguments);
  auto offset = static_cast<size_t>(position) - 1;
  auto peek = [lua, data, &offset](size_t size) {
    luaL_argcheck(lua, size <= data.size() && offset <= data.size() - size, 2,
                  "data string too short");
    return data.substr(offset, size);
  };
  while (auto x = format.next()) {
    offset += format.gap_before(*x, offset);
    luaL_checkstack(lua, 2, "too many results");
    auto bytes = peek(x->size);
    if (x->is == field::type::zero_terminated) {
      auto end = data.find('\0', offset);
      if (end == std::string_view::npos)
        return luaL_error(lua, "unfinished string in data");
      bytes = peek(end - offset);
      ++offset;
    } else if (x->is == field::type::bytes && x->size == 0) {
      if (lua_gettop(lua) == arguments || lua_isnumber(lua, -1) == 0)
        return luaL_error(lua, "format 'c0' needs a previous size");
      bytes = peek(static_cast<size_t>(truncate_number(lua_tonumber(lua, -1))));
      lua_pop(lua, 1);
    }
    offset += bytes.size();
    if (x->is == field::type::zero_terminated || x->is == field::type::bytes)
      lua_pushlstring(lua, bytes.data(), bytes.size());
    else if (x->is != field::type::padding)
      lua_pushnumber(
        lua, number_of_field(*x, load_bits(bytes, format.is_big_endian())));
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(offset + 1));
  return lua_gettop(lua) - arguments;
}

int record_size(lua_State* lua) {
  format_reader format{lua};
  size_t size = 0;
  while (auto x = format.next()) {
    luaL_argcheck(lua, x->is != field::type::zero_terminated, 1,
                  "option 's' has no fixed size");
    luaL_argcheck(lua, x->is != field::type::bytes || x->size > 0, 1,
                  "option 'c0' has no fixed size");
    size += format.gap_before(*x, size) + x->size;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(size));
  return 1;
}

} // namespace

} // namespace covey::redis::records

namespace covey::redis {

void open_struct(lua_State* lua) {
  const luaL_Reg functions[] = {{"pack", records::pack_record},
                                {"unpack", records::unpack_record},
                                {"size", records::record_size},
                                {nullptr, nullptr}};
  luaL_register(lua, "struct", functions);
  lua_pop(lua, 1);
}

} // namespace covey::redis
