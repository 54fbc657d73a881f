// Matching of Lua 5.1 patterns (reference manual, section 5.4.1).

#pragma once

#include <array>
#include <cstddef>
#include <lua.hpp>
#include <string_view>

namespace covey::redis {

/// A backtracking matcher. Unlike Lua's own, it bounds its recursion and obeys
/// the time limit of the sandbox. All functions may raise a Lua error.
class lua_matcher {
public:
  static constexpr size_t no_match = std::string_view::npos;

  /// Both strings outlive the matcher. A pattern ends at its first zero byte.
  lua_matcher(lua_State* lua, std::string_view text, const char* pattern);

  /// Removes a leading `^` from the pattern. True if there was one.
  bool take_anchor();
  /// The end of the match that starts at `position`, or `no_match`.
  size_t match_at(size_t position);

  // These refer to the last match.
  int capture_count() const {
    return count_;
  }
  /// Without captures in the pattern, capture 0 is the whole match.
  void push_capture(int index);
  /// Pushes all captures, or else the whole match, and returns their number.
  int push_captures();

private:
  struct capture {
    enum class state : unsigned char { open, closed, position };
    size_t begin;
    size_t end;
    state is;
  };

  size_t match(size_t at, const char* item);
  size_t match_items(size_t at, const char* item);
  size_t match_repeated(size_t at, const char* item, const char* suffix);
  size_t open_capture(size_t at, const char* item);
  size_t close_capture(size_t at, const char* rest);
  size_t match_escape(size_t at, const char*& item);
  size_t match_balanced(size_t at, char open, char close);
  size_t match_capture_again(size_t at, int index);
  bool accepts(size_t at, const char* item, const char* end);
  const char* end_of_class(const char* item);
  void count_steps(size_t steps);

  lua_State* lua_;
  std::string_view text_;
  const char* pattern_;
  std::string_view whole_;
  std::array<capture, LUA_MAXCAPTURES> captures_;
  int count_ = 0;
  int depth_ = 0;
  size_t unchecked_steps_ = 0;
};

} // namespace covey::redis
