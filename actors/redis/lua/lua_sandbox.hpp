// A Lua state with limits on memory and CPU time.

#pragma once

#include "covey/actors/ports/script_share.hpp"
#include "covey/core/linearizable/rows/work_meter.hpp"

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <optional>
#include <string_view>

namespace covey::redis {

/// Runs one script at a time, on one thread. The time limit is checked between
/// instructions, at each function call and allocation, and while compiling.
/// Once a script is stopped, every further instruction raises an error, and the
/// sandbox cannot be used again.
///
/// A Lua error is a longjmp. Functions that may raise one must not have local
/// variables with destructors.
class lua_sandbox {
public:
  /// Of one string or table, which bounds the time of one instruction.
  static constexpr size_t max_block_bytes = 16 << 20;

  enum class stop_reason : uint8_t { none, time, memory };

  lua_sandbox();
  ~lua_sandbox();
  lua_sandbox(const lua_sandbox&) = delete;
  lua_sandbox& operator=(const lua_sandbox&) = delete;

  static lua_sandbox& of(lua_State* lua);

  /// Null if there was no memory for the state.
  lua_State* lua() const {
    return lua_;
  }
  /// Enforces the limits for a new script, with `cpu_us` as in `limit_time`.
  /// It may add `max_bytes` to the heap, including uncollected garbage, if
  /// the other scripts leave that much (`script_share`).
  void limit(uint64_t cpu_us, size_t max_bytes);
  /// Allows `cpu_us` of this thread's CPU time from now on.
  void limit_time(uint64_t cpu_us);
  /// Lets `meter` decide instead, until the limits are lifted.
  void limit_time(core::work_meter& meter);
  /// Required before API calls outside protected mode, where an error would
  /// abort the process.
  void lift_limits() {
    limited_ = false;
    meter_ = nullptr;
    share_.resize(0);
  }
  /// Like luaL_loadbuffer. The result is meaningless if the script is stopped.
  int load(std::string_view source, const char* name = "@user_script");

  /// For loops in C functions: raises an error if the script is stopped.
  void check_time();
  /// Stops the script unless it has room for a block of this size.
  void require_room(size_t bytes);
  /// Like lua_pcall with one argument and one result, for a C function that
  /// would leak its buffers if an allocation failed. At a limit, allocations
  /// still succeed, but the script is stopped and `input` is overwritten with
  /// zeros, so that a parser finds the end of its text.
  int call_without_failed_allocations(std::string_view input);
  /// The same for C++ code that creates Lua values. Raises an error afterwards
  /// if the script has been stopped.
  template <class F>
  void run_without_failed_allocations(F f) {
    input_ = std::string_view{};
    f();
    input_.reset();
    if (stopped_ != stop_reason::none)
      check_time();
  }

  stop_reason stopped() const {
    return stopped_;
  }
  size_t bytes() const {
    return bytes_;
  }
  size_t largest_block() const {
    return largest_block_;
  }

private:
  static void* allocate(void* sandbox, void* block, size_t before, size_t size);
  static void hook(lua_State* lua, lua_Debug* event);
  bool admit(size_t before, size_t size);
  /// What the script has added if the heap has `bytes`.
  size_t added(size_t bytes) const;
  bool has_room(size_t before, size_t size) const;
  void stop(stop_reason reason);
  void check_every(size_t instructions);
  bool must_stop();
  bool has_oversized_arguments() const;

  size_t bytes_ = 0;
  size_t bytes_at_start_ = 0;
  size_t unchecked_bytes_ = 0;
  size_t max_added_bytes_ = 0;
  script_share share_;
  /// An upper bound on the length of any string.
  size_t largest_block_ = 1;
  uint64_t cpu_deadline_us_ = 0;
  /// On the monotonic clock: the CPU deadline cannot pass before this.
  uint64_t next_check_us_ = 0;
  core::work_meter* meter_ = nullptr;
  bool limited_ = false;
  stop_reason stopped_ = stop_reason::none;
  /// Set during `call_without_failed_allocations`.
  std::optional<std::string_view> input_;
  lua_State* lua_ = nullptr;
};

} // namespace covey::redis
