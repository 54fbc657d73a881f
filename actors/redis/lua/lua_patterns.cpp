#include "covey/actors/redis/lua/lua_patterns.hpp"

#include "covey/actors/redis/lua/lua_matcher.hpp"
#include "covey/actors/redis/lua/lua_sandbox.hpp"
#include "covey/actors/redis/lua/lua_values.hpp"

#include <algorithm>
#include <cstring>

namespace covey::redis {

namespace {

/// The offset for argument 3, which counts from 1, or back from the end.
size_t search_start(lua_State* lua, std::string_view text) {
  auto size = static_cast<lua_Integer>(text.size());
  auto position = luaL_optinteger(lua, 3, 1);
  if (position < 0)
    position += size + 1;
  return static_cast<size_t>(std::clamp<lua_Integer>(position, 1, size + 1)
                             - 1);
}

struct match_range {
  size_t begin = 0;
  size_t end = lua_matcher::no_match;

  explicit operator bool() const {
    return end != lua_matcher::no_match;
  }
};

/// The first match that begins between `first` and `last`, inclusive.
match_range first_match(lua_matcher& matcher, size_t first, size_t last) {
  for (auto at = first; at <= last; ++at)
    if (match_range found{at, matcher.match_at(at)}; found)
      return found;
  return {};
}

match_range find_plain(std::string_view text, std::string_view part,
                       size_t start) {
  // Unlike std::string_view::find, memmem takes linear time.
  const auto* found = static_cast<const char*>(::memmem(
    text.data() + start, text.size() - start, part.data(), part.size()));
  if (found == nullptr)
    return {};
  auto begin = static_cast<size_t>(found - text.data());
  return {begin, begin + part.size()};
}

int string_find(lua_State* lua) {
  auto text = string_argument(lua, 1);
  auto pattern = string_argument(lua, 2);
  auto start = search_start(lua, text);
  auto is_plain = lua_toboolean(lua, 4) != 0
                  || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr;
  lua_matcher matcher{lua, text, pattern.data()};
  auto last = matcher.take_anchor() ? start : text.size();
  auto found = is_plain ? find_plain(text, pattern, start)
                        : first_match(matcher, start, last);
  if (!found) {
    lua_pushnil(lua);
    return 1;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(found.begin) + 1);
  lua_pushinteger(lua, static_cast<lua_Integer>(found.end));
  return 2 + (matcher.capture_count() > 0 ? matcher.push_captures() : 0);
}

int string_match(lua_State* lua) {
  auto text = string_argument(lua, 1);
  lua_matcher matcher{lua, text, luaL_checkstring(lua, 2)};
  auto start = search_start(lua, text);
  if (first_match(matcher, start, matcher.take_anchor() ? start : text.size()))
    return matcher.push_captures();
  lua_pushnil(lua);
  return 1;
}

/// Its upvalues are the text, the pattern and the offset of the next search.
int next_match(lua_State* lua) {
  auto text = string_argument(lua, lua_upvalueindex(1));
  lua_matcher matcher{lua, text, lua_tostring(lua, lua_upvalueindex(2))};
  auto start = static_cast<size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
  auto found = first_match(matcher, start, text.size());
  if (!found)
    return 0;
  lua_pushinteger(
    lua, static_cast<lua_Integer>(std::max(found.end, found.begin + 1)));
  lua_replace(lua, lua_upvalueindex(3));
  return matcher.push_captures();
}

int string_gmatch(lua_State* lua) {
  string_argument(lua, 1);
  string_argument(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, next_match, 3);
  return 1;
}

/// Appends argument 3 of gsub, with captures in place of %0 to %9.
void expand_template(luaL_Buffer& out, lua_matcher& matcher,
                     std::string_view whole) {
  auto text = string_argument(out.L, 3);
  for (size_t i = 0; i < text.size(); ++i) {
    auto is_escaped = text[i] == '%';
    // A Lua string is followed by a zero byte, which a final "%" escapes.
    auto c = *(text.data() + (is_escaped ? ++i : i));
    if (!is_escaped || c < '0' || c > '9') {
      luaL_addchar(&out, c);
      continue;
    }
    lua_sandbox::of(out.L).check_time();
    if (c == '0')
      lua_pushlstring(out.L, whole.data(), whole.size());
    else
      matcher.push_capture(c - '1');
    luaL_addvalue(&out);
  }
}

void add_replacement(luaL_Buffer& out, lua_matcher& matcher,
                     std::string_view whole) {
  auto* lua = out.L;
  if (lua_isstring(lua, 3) != 0)
    return expand_template(out, matcher, whole);
  if (lua_istable(lua, 3)) {
    matcher.push_capture(0);
    lua_gettable(lua, 3);
  } else {
    lua_pushvalue(lua, 3);
    lua_call(lua, matcher.push_captures(), 1);
  }
  if (lua_toboolean(lua, -1) == 0) {
    lua_pop(lua, 1);
    lua_pushlstring(lua, whole.data(), whole.size());
  } else if (lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  luaL_addvalue(&out);
}

int string_gsub(lua_State* lua) {
  auto text = string_argument(lua, 1);
  lua_matcher matcher{lua, text, luaL_checkstring(lua, 2)};
  auto most = luaL_optinteger(lua, 4, INT32_MAX);
  luaL_argcheck(lua,
                lua_isstring(lua, 3) != 0 || lua_istable(lua, 3)
                  || lua_isfunction(lua, 3),
                3, "string/function/table expected");
  auto last = matcher.take_anchor() ? 0 : text.size();
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  lua_Integer count = 0;
  size_t copied = 0;
  for (size_t start = 0; count < most; ++count) {
    auto found = first_match(matcher, start, last);
    if (!found)
      break;
    luaL_addlstring(&out, text.data() + copied, found.begin - copied);
    add_replacement(out, matcher,
                    text.substr(found.begin, found.end - found.begin));
    copied = found.end;
    start = std::max(found.end, found.begin + 1);
  }
  luaL_addlstring(&out, text.data() + copied, text.size() - copied);
  luaL_pushresult(&out);
  lua_pushinteger(lua, count);
  return 2;
}

} // namespace

void add_pattern_functions(lua_State* lua) {
  const luaL_Reg functions[]
    = {{"find", string_find},     {"match", string_match},
       {"gmatch", string_gmatch}, {"gfind", string_gmatch},
       {"gsub", string_gsub},     {nullptr, nullptr}};
  luaL_register(lua, nullptr, functions);
}

} // namespace covey::redis
