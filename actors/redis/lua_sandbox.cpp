#include "covey/actors/redis/lua_sandbox.hpp"

#include <algorithm>
#include <cstdlib>
#include <ctime>

namespace covey::redis {

namespace {

constexpr size_t max_unchecked_instructions = 1'000;
constexpr size_t max_unchecked_source_bytes = 256;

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

void lua_sandbox::limit(uint64_t cpu_us) {
  limited_ = true;
  cpu_deadline_us_ = read_clock_us(CLOCK_THREAD_CPUTIME_ID) + cpu_us;
  next_check_us_ = read_clock_us(CLOCK_MONOTONIC_COARSE) + cpu_us;
  check_every(max_bytes / largest_block_);
}

int lua_sandbox::load(std::string_view source) {
  struct input {
    lua_sandbox& sandbox;
    std::string_view rest;
  } in{*this, source};
  auto next_part = [](lua_State*, void* data, size_t* size) {
    auto& x = *static_cast<input*>(data);
    auto part = x.rest.substr(
      0, x.sandbox.check_timeout() ? 0 : max_unchecked_source_bytes);
    x.rest.remove_prefix(part.size());
    *size = part.size();
    return part.data();
  };
  return lua_load(lua_, next_part, &in, "@user_script");
}

void lua_sandbox::check_every(size_t instructions) {
  auto n = std::clamp<size_t>(instructions, 1, max_unchecked_instructions);
  lua_sethook(lua_, hook, LUA_MASKCOUNT | LUA_MASKCALL, static_cast<int>(n));
}

bool lua_sandbox::check_timeout() {
  if (timed_out_)
    return true;
  // Reading the CPU clock is a system call; the coarse clock is nearly free.
  auto now_us = read_clock_us(CLOCK_MONOTONIC_COARSE);
  if (now_us < next_check_us_)
    return false;
  auto cpu_us = read_clock_us(CLOCK_THREAD_CPUTIME_ID);
  timed_out_ = cpu_us >= cpu_deadline_us_;
  if (timed_out_)
    check_every(1);
  else
    next_check_us_ = now_us + (cpu_deadline_us_ - cpu_us);
  return timed_out_;
}

bool lua_sandbox::has_oversized_arguments() const {
  auto n = lua_gettop(lua_);
  if (static_cast<size_t>(n) * largest_block_ <= max_bytes)
    return false;
  size_t total = 0;
  for (int i = 1; i <= n; ++i)
    if (lua_type(lua_, i) == LUA_TSTRING)
      total += lua_objlen(lua_, i);
  return total > max_bytes;
}

void lua_sandbox::hook(lua_State* lua, lua_Debug* event) {
  void* sandbox = nullptr;
  lua_getallocf(lua, &sandbox);
  auto& x = *static_cast<lua_sandbox*>(sandbox);
  if (x.check_timeout())
    luaL_error(lua, "timeout");
  // Passing one string thousands of times costs the script no memory, but a C
  // function would parse or copy it each time.
  if (event->event == LUA_HOOKCALL && x.has_oversized_arguments())
    luaL_error(lua, "the arguments of a function call are too large");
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
  if (x.limited_ && size > had) {
    if (x.bytes_ + size - had > max_bytes || x.check_timeout())
      return nullptr;
    // A single instruction can compare or parse a whole string.
    if (block == nullptr && size > x.largest_block_) {
      x.largest_block_ = size;
      x.check_every(max_bytes / size);
    }
  }
  auto* result = std::realloc(block, size);
  if (result != nullptr)
    x.bytes_ += size - had;
  return result;
}

} // namespace covey::redis
