// Overlaps calls that mostly wait, such as requests to a bucket.

#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <vector>

namespace covey::client {

/// Calls `f` with each index below `count`, on up to `threads` threads. An
/// exception stops the calls that have not begun, and is thrown again.
inline void in_parallel(size_t count, size_t threads,
                        const std::function<void(size_t)>& f) {
  std::atomic<size_t> next{0};
  auto work = [&] {
    try {
      for (auto i = next++; i < count; i = next++)
        f(i);
    } catch (...) {
      next = count;
      throw;
    }
  };
  std::vector<std::future<void>> others;
  while (others.size() + 1 < std::min(threads, count))
    others.push_back(std::async(std::launch::async, work));
  work();
  for (auto& x : others)
    x.get();
}

} // namespace covey::client
