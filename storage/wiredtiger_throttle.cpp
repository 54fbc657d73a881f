#include "covey/storage/wiredtiger_throttle.hpp"

#include "covey/storage/wiredtiger_statistics.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace covey::storage {

namespace {

constexpr uint64_t min_cache_slack = 16 << 20;
constexpr uint64_t min_allowance = 1 << 20;
constexpr uint64_t max_allowance = 8 << 20;
constexpr int max_delay_ms = 10;

} // namespace

void wiredtiger_throttle::admit() {
  if (counted_ < allowance_)
    return;
  auto cache = read_cache_usage(session_);
  auto slack = std::max(cache.max_bytes / 4, min_cache_slack);
  auto soft_limit = cache.max_bytes + slack;
  for (int ms = 0; ms < max_delay_ms && cache.bytes > soft_limit; ++ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
    cache = read_cache_usage(session_);
  }
  // If delays do not suffice, WiredTiger blocks the session until it has room.
  auto ignores = cache.bytes <= soft_limit + slack;
  if (ignores != ignores_size_
      && session_->reconfigure(
           session_, ignores ? "isolation=snapshot,ignore_cache_size=true"
                             : "isolation=snapshot,ignore_cache_size=false")
           == 0)
    ignores_size_ = ignores;
  auto room = soft_limit - std::min(soft_limit, cache.bytes);
  allowance_ = std::clamp(room / 4, min_allowance, max_allowance);
  counted_ = 0;
}

} // namespace covey::storage
