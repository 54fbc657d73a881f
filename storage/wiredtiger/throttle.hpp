// Lets a session exceed the cache size, by a bounded amount.

#pragma once

#include <wiredtiger.h>

#include <cstdint>

namespace covey::storage {

/// WiredTiger makes sessions sleep when its cache is 95 % full. With data far
/// larger than the cache no page is eligible for eviction at that point, and
/// writes nearly stop. So a session ignores the cache size, and this class
/// limits the overshoot instead (docs/internals/design/storage.md).
class wiredtiger_throttle {
public:
  explicit wiredtiger_throttle(WT_SESSION* session) : session_(session) {}

  /// Counts row bytes that the session has read or written.
  void count(uint64_t bytes) {
    counted_ += bytes;
  }
  /// Counts a seek, which may load a page.
  void count_page() {
    count(8 << 10);
  }
  /// Delays the caller if the cache is well above its size. Not in a
  /// transaction, and no cursor may be positioned.
  void admit();

private:
  void ignore_cache_size(bool ignores);
  /// Evicts pages, or waits for others to, while the cache is above `limit`.
  void wait_for_room(uint64_t limit);

  WT_SESSION* session_;
  uint64_t counted_ = 0;
  /// Bytes that may be counted before the cache is checked again.
  uint64_t allowance_ = 0;
  bool ignores_size_ = false;
};

} // namespace covey::storage
