#include "covey/actors/redis/lua/lua_matcher.hpp"

#include "covey/actors/redis/lua/lua_sandbox.hpp"

#include <cctype>

namespace covey::redis {

namespace {

/// Each capture and each repeated item of a pattern takes a level.
constexpr int max_match_depth = 1'000;
constexpr size_t max_unchecked_steps = 10'000;

unsigned char byte_at(const char* x) {
  return static_cast<unsigned char>(*x);
}

/// Whether `%name` accepts `c`.
bool is_in_class(unsigned char c, unsigned char name) {
  auto is = [negated = name >= 'A' && name <= 'Z'](int found) {
    return (found != 0) != negated;
  };
  switch (name | 0x20) {
    case 'a':
      return is(std::isalpha(c));
    case 'c':
      return is(std::iscntrl(c));
    case 'd':
      return is(std::isdigit(c));
    case 'l':
      return is(std::islower(c));
    case 'p':
      return is(std::ispunct(c));
    case 's':
      return is(std::isspace(c));
    case 'u':
      return is(std::isupper(c));
    case 'w':
      return is(std::isalnum(c));
    case 'x':
      return is(std::isxdigit(c));
    case 'z':
      return is(c == 0 ? 1 : 0);
    default:
      return c == name;
  }
}

/// `set` points at "[", and `end` after the "]".
bool is_in_set(unsigned char c, const char* set, const char* end) {
  auto negated = set[1] == '^';
  const auto* last = end - 1;
  auto found = false;
  for (const auto* x = set + (negated ? 2 : 1); x < last && !found;) {
    if (*x == '%') {
      found = is_in_class(c, byte_at(x + 1));
      x += 2;
    } else if (x[1] == '-' && x + 2 < last) {
      found = byte_at(x) <= c && c <= byte_at(x + 2);
      x += 3;
    } else {
      found = byte_at(x++) == c;
    }
  }
  return found != negated;
}

/// Whether `item` is %b, %f or a reference to a capture.
bool is_special_escape(const char* item) {
  return item[0] == '%'
         && (item[1] == 'b' || item[1] == 'f'
             || (item[1] >= '0' && item[1] <= '9'));
}

} // namespace

lua_matcher::lua_matcher(lua_State* lua, std::string_view text,
                         const char* pattern)
  : lua_(lua), text_(text), pattern_(pattern) {}

bool lua_matcher::take_anchor() {
  if (*pattern_ != '^')
    return false;
  ++pattern_;
  return true;
}

size_t lua_matcher::match_at(size_t position) {
  count_ = 0;
  auto end = match(position, pattern_);
  if (end != no_match)
    whole_ = text_.substr(position, end - position);
  return end;
}

void lua_matcher::push_capture(int index) {
  if (index == 0 && count_ == 0) {
    lua_pushlstring(lua_, whole_.data(), whole_.size());
    return;
  }
  if (index >= count_)
    luaL_error(lua_, "invalid capture index");
  const auto& x = captures_[index];
  if (x.is == capture::state::open)
    luaL_error(lua_, "unfinished capture");
  count_steps(x.end - x.begin + 1);
  if (x.is == capture::state::position)
    lua_pushinteger(lua_, static_cast<lua_Integer>(x.begin) + 1);
  else
    lua_pushlstring(lua_, text_.data() + x.begin, x.end - x.begin);
}

int lua_matcher::push_captures() {
  auto count = count_ == 0 ? 1 : count_;
  luaL_checkstack(lua_, count, "too many captures");
  for (int i = 0; i < count; ++i)
    push_capture(i);
  return count;
}

void lua_matcher::count_steps(size_t steps) {
  unchecked_steps_ += steps;
  if (unchecked_steps_ < max_unchecked_steps)
    return;
  unchecked_steps_ = 0;
  lua_sandbox::of(lua_).check_time();
}

const char* lua_matcher::end_of_class(const char* item) {
  if (*item == '%' && item[1] == '\0')
    luaL_error(lua_, "malformed pattern (ends with '%%')");
  if (*item != '[')
    return item + (*item == '%' ? 2 : 1);
  // The first member of a set may be "]".
  const auto* first = item + (item[1] == '^' ? 2 : 1);
  const auto* x = first;
  while (*x != '\0' && (*x != ']' || x == first))
    x += *x == '%' && x[1] != '\0' ? 2 : 1;
  if (*x == '\0')
    luaL_error(lua_, "malformed pattern (missing ']')");
  count_steps(static_cast<size_t>(x - item));
  return x + 1;
}

bool lua_matcher::accepts(size_t at, const char* item, const char* end) {
  count_steps(static_cast<size_t>(end - item));
  if (at >= text_.size())
    return false;
  auto c = byte_at(&text_[at]);
  return *item == '['   ? is_in_set(c, item, end)
         : *item == '%' ? is_in_class(c, byte_at(item + 1))
                        : *item == '.' || byte_at(item) == c;
}

size_t lua_matcher::match(size_t at, const char* item) {
  if (++depth_ > max_match_depth)
    luaL_error(lua_, "pattern too complex");
  count_steps(1);
  auto end = match_items(at, item);
  --depth_;
  return end;
}

size_t lua_matcher::match_items(size_t at, const char* item) {
  while (*item != '\0' && at != no_match) {
    if (*item == '(')
      return open_capture(at, item);
    if (*item == ')')
      return close_capture(at, item + 1);
    if (*item == '$' && item[1] == '\0')
      return at == text_.size() ? at : no_match;
    if (is_special_escape(item)) {
      at = match_escape(at, item);
      continue;
    }
    const auto* end = end_of_class(item);
    if (*end == '*' || *end == '+' || *end == '-' || *end == '?')
      return match_repeated(at, item, end);
    at = accepts(at, item, end) ? at + 1 : no_match;
    item = end;
  }
  return at;
}

size_t lua_matcher::match_repeated(size_t at, const char* item,
                                   const char* suffix) {
  if (*suffix == '-') {
    auto end = match(at, suffix + 1);
    while (end == no_match && accepts(at, item, suffix))
      end = match(++at, suffix + 1);
    return end;
  }
  auto least = at + (*suffix == '+' ? 1 : 0);
  auto most = *suffix == '?' ? at + 1 : text_.size();
  while (at < most && accepts(at, item, suffix))
    ++at;
  auto end = no_match;
  for (auto untried = at + 1; untried > least && end == no_match; --untried)
    end = match(untried - 1, suffix + 1);
  return end;
}

size_t lua_matcher::open_capture(size_t at, const char* item) {
  if (count_ == LUA_MAXCAPTURES)
    luaL_error(lua_, "too many captures");
  auto is_position = item[1] == ')';
  captures_[count_++]
    = {at, at, is_position ? capture::state::position : capture::state::open};
  auto end = match(at, item + (is_position ? 2 : 1));
  if (end == no_match)
    --count_;
  return end;
}

size_t lua_matcher::close_capture(size_t at, const char* rest) {
  for (auto i = count_ - 1; i >= 0; --i) {
    auto& x = captures_[i];
    if (x.is != capture::state::open)
      continue;
    x.end = at;
    x.is = capture::state::closed;
    auto end = match(at, rest);
    if (end == no_match)
      x.is = capture::state::open;
    return end;
  }
  luaL_error(lua_, "invalid pattern capture");
  return no_match;
}

size_t lua_matcher::match_escape(size_t at, const char*& item) {
  auto name = item[1];
  const auto* argument = item + 2;
  item = argument;
  if (name == 'b') {
    if (argument[0] == '\0' || argument[1] == '\0')
      luaL_error(lua_, "unbalanced pattern");
    item += 2;
    return match_balanced(at, argument[0], argument[1]);
  }
  if (name != 'f')
    return match_capture_again(at, name - '1');
  if (*argument != '[')
    luaL_error(lua_, "missing '[' after '%%f' in pattern");
  item = end_of_class(argument);
  const auto* before = at > 0 ? &text_[at - 1] : "";
  const auto* after = at < text_.size() ? &text_[at] : "";
  return !is_in_set(byte_at(before), argument, item)
             && is_in_set(byte_at(after), argument, item)
           ? at
           : no_match;
}

size_t lua_matcher::match_balanced(size_t at, char open, char close) {
  if (at >= text_.size() || text_[at] != open)
    return no_match;
  for (size_t level = 1; ++at < text_.size();) {
    count_steps(1);
    if (text_[at] != close)
      level += text_[at] == open ? 1 : 0;
    else if (--level == 0)
      return at + 1;
  }
  return no_match;
}

size_t lua_matcher::match_capture_again(size_t at, int index) {
  if (index < 0 || index >= count_
      || captures_[index].is == capture::state::open) {
    luaL_error(lua_, "invalid capture index");
    return no_match;
  }
  const auto& x = captures_[index];
  auto part = text_.substr(x.begin, x.end - x.begin);
  count_steps(part.size() + 1);
  return x.is == capture::state::closed && text_.substr(at, part.size()) == part
           ? at + part.size()
           : no_match;
}

} // namespace covey::redis
