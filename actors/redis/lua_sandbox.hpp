// A Lua interpreter with limits on memory and CPU time.

#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <string_view>

namespace covey::redis {

/// Runs one script on one thread. The time limit is checked between
/// instructions, at each function call and allocation, and while compiling.
/// Once it is exceeded, every further instruction raises an error.
class lua_sandbox {
public:
  static constexpr size_t max_bytes = 16 << 20;

  lua_sandbox();
  ~lua_sandbox();
  lua_sandbox(const lua_sandbox&) = delete;
  lua_sandbox& operator=(const lua_sandbox&) = delete;

  /// Null if there was no memory for the interpreter.
  lua_State* lua() const {
    return lua_;
  }
  /// Enforces the limits, with `cpu_us` of this thread's CPU time from now on.
  void limit(uint64_t cpu_us);
  /// Required before API calls outside protected mode, where an error would
  /// abort the process.
  void lift_limits() {
    limited_ = false;
  }
  /// Like luaL_loadbuffer. The result is meaningless if `timed_out()`.
  int load(std::string_view source);
  bool timed_out() const {
    return timed_out_;
  }

private:
  static void* allocate(void* sandbox, void* block, size_t before, size_t size);
  static void hook(lua_State* lua, lua_Debug* event);
  void check_every(size_t instructions);
  bool check_timeout();
  bool has_oversized_arguments() const;

  size_t bytes_ = 0;
  /// An upper bound on the length of any string.
  size_t largest_block_ = 1;
  uint64_t cpu_deadline_us_ = 0;
  /// On the monotonic clock: the CPU deadline cannot pass before this.
  uint64_t next_check_us_ = 0;
  bool limited_ = false;
  bool timed_out_ = false;
  lua_State* lua_ = nullptr;
};

} // namespace covey::redis
