#include "covey/storage/wiredtiger/tree_shrinker.hpp"

#include "covey/storage/wiredtiger/statistics.hpp"

#include <algorithm>

namespace covey::storage {

void tree_shrinker::step(WT_SESSION* session, clock::time_point now) {
  constexpr uint64_t min_free_bytes = 16 << 20;
  constexpr std::chrono::seconds max_delay = std::chrono::hours{1};
  auto bytes = read_table_bytes(session, uri_);
  auto free = bytes < min_free_bytes ? 0 : read_reusable_bytes(session, uri_);
  if (free < min_free_bytes || free * 3 < bytes * 2) {
    wasteful_since_.reset();
    return;
  }
  if (!wasteful_since_)
    wasteful_since_ = now;
  if (now - *wasteful_since_ < delay_)
    return;
  // A timeout keeps the work so far, and WiredTiger logs any other error.
  session->compact(session, uri_.c_str(), "timeout=3");
  if (read_table_bytes(session, uri_) < bytes) {
    delay_ = usual_delay_;
    return;
  }
  delay_ = std::min(2 * delay_, max_delay);
  wasteful_since_ = now;
}

} // namespace covey::storage
