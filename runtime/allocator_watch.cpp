#include "covey/runtime/allocator_watch.hpp"

#include "covey/runtime/process_time.hpp"

#include <array>
#include <chrono>
#include <mimalloc.h>

// Tests and sanitizer builds are linked without mimalloc.
#pragma weak mi_collect
#pragma weak mi_option_get
#pragma weak mi_option_set
#pragma weak mi_thread_init

namespace covey::runtime {

namespace {

constexpr std::chrono::milliseconds allocator_watch_interval{100};
constexpr std::chrono::milliseconds allocator_collect_interval{10'000};

#if MI_MALLOC_VERSION < 212
constexpr std::array allocator_delays{mi_option_decommit_delay,
                                      mi_option_segment_decommit_delay};
#else
constexpr std::array allocator_delays{mi_option_purge_delay};
#endif

} // namespace

void allocator_watch::run(uint64_t limit_bytes) {
  std::array<long, allocator_delays.size()> usual{};
  for (size_t i = 0; i < usual.size(); ++i)
    usual[i] = mi_option_get(allocator_delays[i]);
  // mi_collect does nothing on a thread without a heap.
  mi_thread_init();
  auto interval
    = limit_bytes != 0 ? allocator_watch_interval : allocator_collect_interval;
  std::unique_lock lock{mutex_};
  auto is_stopping = [this] {
    return is_stopping_;
  };
  for (auto elapsed = interval;
       !stop_signal_.wait_for(lock, interval, is_stopping);
       elapsed += interval) {
    // A forced collection in mimalloc 2.0.9 unmaps segments that another thread
    // may still read. Without force, the next call returns the same memory.
    if (elapsed.count() % allocator_collect_interval.count() == 0)
      mi_collect(false);
    auto is_near = limit_bytes != 0 && resident_bytes() > limit_bytes / 2;
    for (size_t i = 0; i < usual.size(); ++i)
      mi_option_set(allocator_delays[i], is_near ? 0 : usual[i]);
  }
}

allocator_watch::allocator_watch(uint64_t limit_bytes) {
  if (&mi_option_set != nullptr)
    thread_ = std::thread{&allocator_watch::run, this, limit_bytes};
}

allocator_watch::~allocator_watch() {
  {
    std::lock_guard lock{mutex_};
    is_stopping_ = true;
  }
  stop_signal_.notify_one();
  if (thread_.joinable())
    thread_.join();
}

} // namespace covey::runtime
