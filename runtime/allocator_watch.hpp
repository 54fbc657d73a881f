// Makes the allocator return freed memory that it would otherwise keep.

#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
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
  void run(uint64_t limit_bytes);

  std::mutex mutex_;
  // Not a future: its timed wait bypasses libc, so it spins while the
  // benchmarks that count instructions hold the process's clock still.
  std::condition_variable stop_signal_;
  bool is_stopping_ = false;
  std::thread thread_;
};

} // namespace covey::runtime
