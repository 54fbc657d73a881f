// Makes the allocator return freed memory that it would otherwise keep.

#pragma once

#include <cstdint>
#include <future>
#include <thread>

namespace covey::runtime {

/// mimalloc keeps freed memory for reuse, and a thread that has become idle
/// keeps it indefinitely. While more than half of the limit is resident, this
/// makes mimalloc return memory at once. Doing that all the time would cost 30%
/// more CPU time per request of 10 KB.
///
/// With or without a limit, it also returns the memory of threads that have
/// ended, which mimalloc 2 keeps until another thread needs it.
class allocator_watch {
public:
  /// 0 means no limit. Does nothing if the program lacks mimalloc.
  explicit allocator_watch(uint64_t limit_bytes);
  ~allocator_watch();
  allocator_watch(const allocator_watch&) = delete;
  allocator_watch& operator=(const allocator_watch&) = delete;

private:
  std::promise<void> stop_;
  std::thread thread_;
};

} // namespace covey::runtime
