#include "covey/storage/wiredtiger/throttle.hpp"

#include "covey/storage/wiredtiger/statistics.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace covey::storage {

namespace {

constexpr uint64_t min_cache_slack = 16 << 20;
constexpr uint64_t min_allowance = 1 << 20;
constexpr uint64_t max_allowance = 8 << 20;
constexpr int max_delay_ms = 10;
constexpr std::chrono::seconds max_eviction_wait{1};

} // namespace

void wiredtiger_throttle::ignore_cache_size(bool ignores) {
  if (ignores != ignores_size_
      && session_->reconfigure(
           session_, ignores ? "isolation=snapshot,ignore_cache_size=true"
                             : "isolation=snapshot,ignore_cache_size=false")
           == 0)
    ignores_size_ = ignores;
}

// WiredTiger rolls back a transaction that waits for a cache which its own
// writes have filled. So the session waits in empty transactions instead.
void wiredtiger_throttle::wait_for_room(uint64_t limit) {
  ignore_cache_size(false);
  auto end = std::chrono::steady_clock::now() + max_eviction_wait;
  do {
    if (session_->begin_transaction(session_, nullptr) == 0)
      session_->rollback_transaction(session_, nullptr);
    std::this_thread::yield();
  } while (read_cache_usage(session_).bytes > limit
           && std::chrono::steady_clock::now() < end);
}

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
  if (cache.bytes > soft_limit + slack)
    wait_for_room(soft_limit + slack);
  ignore_cache_size(true);
  auto room = soft_limit - std::min(soft_limit, cache.bytes);
  allowance_ = std::clamp(room / 4, min_allowance, max_allowance);
  counted_ = 0;
}

} // namespace covey::storage
