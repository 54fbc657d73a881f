// The actors that other threads have woken for one event loop.

#pragma once

#include <caf/intrusive_ptr.hpp>
#include <caf/resumable.hpp>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

namespace covey::runtime {

/// Lock-free, for many producers and one consumer. An actor is scheduled at
/// most once at a time, which bounds the size.
class job_inbox {
public:
  using job = caf::intrusive_ptr<caf::resumable>;

  job_inbox() = default;
  job_inbox(const job_inbox&) = delete;
  job_inbox& operator=(const job_inbox&) = delete;
  ~job_inbox() {
    std::vector<job> dropped;
    take_all(dropped);
  }

  void push(job x) {
    auto* added = new entry{std::move(x), newest_.load()};
    while (!newest_.compare_exchange_weak(added->older, added)) {
    }
  }
  bool empty() const {
    return newest_.load() == nullptr;
  }
  /// Appends the jobs to `out`, oldest first.
  void take_all(std::vector<job>& out) {
    if (empty())
      return;
    auto first = static_cast<ptrdiff_t>(out.size());
    for (std::unique_ptr<entry> x{newest_.exchange(nullptr)}; x;
         x.reset(x->older))
      out.push_back(std::move(x->value));
    std::reverse(out.begin() + first, out.end());
  }

private:
  struct entry {
    job value;
    entry* older;
  };

  alignas(64) std::atomic<entry*> newest_{nullptr};
};

} // namespace covey::runtime
