#include "covey/actors/redis/lua/lua_sandbox.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace covey::redis {

namespace {

constexpr size_t max_unchecked_instructions = 1'000;
constexpr size_t max_unchecked_source_bytes = 256;
/// Lua's header of a string.
constexpr size_t block_overhead_bytes = 64;

uint64_t read_clock_us(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000
         + static_cast<uint64_t>(now.tv_nsec) / 1'000;
}

} // namespace

lua_sandbox::lua_sandbox() : lua_(lua_newstate(allocate, this)) {}

lua_sandbox::~lua_sandbox() {
  lift_limits();
  if (lua_ != nullptr)
    lua_close(lua_);
}

lua_sandbox& lua_sandbox::of(lua_State* lua) {
  void* sandbox = nullptr;
  lua_getallocf(lua, &sandbox);
  return *static_cast<lua_sandbox*>(sandbox);
}

void lua_sandbox::limit(uint64_t cpu_us, size_t max_bytes) {
  limited_ = true;
  bytes_at_start_ = bytes_;
  max_added_bytes_ = max_bytes;
  limit_time(cpu_us);
}

void lua_sandbox::limit_time(uint64_t cpu_us) {
  cpu_deadline_us_ = read_clock_us(CLOCK_THREAD_CPUTIME_ID) + cpu_us;
  next_check_us_ = read_clock_us(CLOCK_MONOTONIC_COARSE) + cpu_us;
  check_every(max_block_bytes / largest_block_);
}

void lua_sandbox::limit_time(core::work_meter& meter) {
  meter_ = &meter;
  next_check_us_ = read_clock_us(CLOCK_MONOTONIC_COARSE) + 1;
  check_every(max_block_bytes / largest_block_);
}

int lua_sandbox::load(std::string_view source, const char* name) {
  struct input {
    lua_sandbox& sandbox;
    std::string_view rest;
  } in{*this, source};
  auto next_part = [](lua_State*, void* data, size_t* size) {
    auto& x = *static_cast<input*>(data);
    auto part = x.rest.substr(
      0, x.sandbox.must_stop() ? 0 : max_unchecked_source_bytes);
    x.rest.remove_prefix(part.size());
    *size = part.size();
    return part.data();
  };
  return lua_load(lua_, next_part, &in, name);
}

void lua_sandbox::check_every(size_t instructions) {
  auto n = std::clamp<size_t>(instructions, 1, max_unchecked_instructions);
  lua_sethook(lua_, hook, LUA_MASKCOUNT | LUA_MASKCALL, static_cast<int>(n));
}

void lua_sandbox::stop(stop_reason reason) {
  if (stopped_ == stop_reason::none)
    stopped_ = reason;
  check_every(1);
}

bool lua_sandbox::must_stop() {
  if (stopped_ != stop_reason::none)
    return true;
  // Reading the CPU clock is a system call; the coarse clock is nearly free.
  auto now_us = read_clock_us(CLOCK_MONOTONIC_COARSE);
  if (now_us < next_check_us_)
    return false;
  if (meter_ != nullptr) {
    next_check_us_ = now_us + 1;
    if (meter_->check() != core::work_meter::verdict::proceed)
      stop(stop_reason::time);
    return stopped_ != stop_reason::none;
  }
  auto cpu_us = read_clock_us(CLOCK_THREAD_CPUTIME_ID);
  if (cpu_us >= cpu_deadline_us_) {
    stop(stop_reason::time);
    return true;
  }
  next_check_us_ = now_us + (cpu_deadline_us_ - cpu_us);
  return false;
}

void lua_sandbox::check_time() {
  if (limited_ && must_stop())
    luaL_error(lua_, "the script was stopped");
}

void lua_sandbox::require_room(size_t bytes) {
  if (!has_room(0, bytes))
    stop(stop_reason::memory);
  check_time();
}

int lua_sandbox::call_without_failed_allocations(std::string_view input) {
  input_ = input;
  auto code = lua_pcall(lua_, 1, 1, 0);
  input_.reset();
  check_time();
  return code;
}

bool lua_sandbox::has_oversized_arguments() const {
  auto n = lua_gettop(lua_);
  if (static_cast<size_t>(n) * largest_block_ <= max_block_bytes)
    return false;
  size_t total = 0;
  for (int i = 1; i <= n; ++i)
    if (lua_type(lua_, i) == LUA_TSTRING)
      total += lua_objlen(lua_, i);
  return total > max_block_bytes;
}

void lua_sandbox::hook(lua_State* lua, lua_Debug* event) {
  auto& x = of(lua);
  x.check_time();
  // Passing one string thousands of times costs the script no memory, but a C
  // function would parse or copy it each time.
  if (event->event == LUA_HOOKCALL && x.has_oversized_arguments())
    luaL_error(lua, "the arguments of a function call are too large");
}

size_t lua_sandbox::added(size_t bytes) const {
  return bytes - std::min(bytes, bytes_at_start_);
}

bool lua_sandbox::has_room(size_t before, size_t size) const {
  auto bytes = added(bytes_ + size - before);
  return size <= max_block_bytes + block_overhead_bytes
         && bytes <= max_added_bytes_ && share_.admits(bytes);
}

bool lua_sandbox::admit(size_t before, size_t size) {
  // Small blocks come with little work, so they share a look at the clock.
  constexpr size_t max_unchecked_bytes = 4 << 10;
  unchecked_bytes_ += size + block_overhead_bytes;
  auto is_due
    = unchecked_bytes_ > max_unchecked_bytes || stopped_ != stop_reason::none;
  unchecked_bytes_ = is_due ? 0 : unchecked_bytes_;
  if (!has_room(before, size) || (is_due && must_stop())) {
    if (!input_)
      return false;
    stop(stop_reason::memory);
    if (!input_->empty())
      std::memset(const_cast<char*>(input_->data()), 0, input_->size());
    input_ = std::string_view{};
  } else if (before == 0 && size > largest_block_) {
    // A single instruction can compare or parse a whole string.
    largest_block_ = size;
    check_every(max_block_bytes / size);
  }
  return true;
}

void* lua_sandbox::allocate(void* sandbox, void* block, size_t before,
                            size_t size) {
  auto& x = *static_cast<lua_sandbox*>(sandbox);
  auto had = block != nullptr ? before : 0;
  if (size == 0) {
    std::free(block);
    x.bytes_ -= had;
    return nullptr;
  }
  if (x.limited_ && size > had && !x.admit(had, size))
    return nullptr;
  auto* result = std::realloc(block, size);
  if (result != nullptr)
    x.bytes_ += size - had;
  if (x.limited_)
    x.share_.resize(x.added(x.bytes_));
  return result;
}

} // namespace covey::redis
