// What the clients of a Memcached port have asked for, as `stats` reports it.

#pragma once

#include "covey/core/memcached/reply_writer.hpp"

#include <array>
#include <atomic>
#include <vector>

namespace covey::core::memcached {

/// Only one worker changes it, and any thread may read it.
class alignas(64) port_counters {
public:
  /// The misses of a command follow its hits.
  enum name : uint8_t {
    total_connections,
    bytes_read,
    bytes_written,
    cmd_get,
    cmd_set,
    cmd_touch,
    cmd_flush,
    total_items,
    get_hits,
    get_misses,
    delete_hits,
    delete_misses,
    incr_hits,
    incr_misses,
    decr_hits,
    decr_misses,
    touch_hits,
    touch_misses,
    cas_hits,
    cas_misses,
    cas_badval,
  };

  void add(size_t counter, uint64_t count = 1) {
    auto& x = values_[counter];
    x.store(x.load(std::memory_order_relaxed) + count,
            std::memory_order_relaxed);
  }
  /// Does not use the operation's value.
  void count(const operation& x, status result);
  /// Appends the sums.
  static void report(const std::vector<port_counters>& workers,
                     statistics& out);

private:
  std::array<std::atomic<uint64_t>, cas_badval + 1> values_{};
};

} // namespace covey::core::memcached
