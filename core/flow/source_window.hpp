// The limit on the copies of scripts that one worker's requests carry.

#pragma once

#include "covey/core/base/error_code.hpp"
#include "covey/core/flow/client_memory.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace covey::core {

/// A command of a few bytes can name a script or library of megabytes. If its
/// request needs a copy of that source, the command first waits here, in order
/// of arrival, until earlier copies have been released.
class source_window {
public:
  /// A copy up to this size neither waits nor counts.
  static constexpr size_t small_bytes = 4 << 10;
  /// Longer than a port holds a request through a stall.
  static constexpr uint64_t max_wait_ms = 20'000;

  /// Counts a copy in the window and in the clients' budget while it exists.
  using reservation = std::shared_ptr<void>;
  /// Gets null if `must_wait` is false now, and otherwise the command's error.
  using waiter = std::function<void(const request_failure*)>;

  /// Whether a command must `wait` before it copies that many bytes.
  bool must_wait(const client_memory& memory, size_t bytes) const {
    return bytes > small_bytes
           && (is_full(memory) || (!waiting_.empty() && !is_resuming_));
  }
  /// Null for a small copy.
  reservation reserve(const client_memory& memory, size_t bytes) {
    if (bytes <= small_bytes)
      return nullptr;
    auto charges = std::make_shared<std::pair<answer_charge, answer_charge>>(
      answer_charge{copies_, bytes}, memory.charge());
    charges->second.resize(bytes);
    return charges;
  }
  /// A later `resume` calls `f` once.
  void wait(waiter f) {
    waiting_.push_back({now_ms_ + max_wait_ms, std::move(f)});
  }
  /// Calls the waiters that have room, or have waited too long. Call it after
  /// reservations may have ended, and at least once a second.
  void resume(const client_memory& memory, uint64_t now_ms) {
    now_ms_ = now_ms;
    if (!waiting_.empty())
      call_waiters(memory);
  }

private:
  struct entry {
    uint64_t deadline_ms = 0;
    waiter resume;
  };

  /// The last copy may exceed the window, so that any source can be sent.
  bool is_full(const client_memory& memory) const {
    return copies_->own() > memory.request_window();
  }
  void call_waiters(const client_memory& memory) {
    static const request_failure too_late{
      errc::overloaded, false,
      "the node has too many copies of large scripts in flight, and did not "
      "execute the command; retry, or use smaller scripts"};
    is_resuming_ = true;
    while (!waiting_.empty()
           && (!is_full(memory) || waiting_.front().deadline_ms < now_ms_)) {
      auto next = std::move(waiting_.front().resume);
      waiting_.pop_front();
      next(is_full(memory) ? &too_late : nullptr);
    }
    is_resuming_ = false;
  }

  /// Only counts; the limit is that of `client_memory`.
  std::shared_ptr<answer_budget> copies_
    = std::make_shared<answer_budget>(UINT64_MAX);
  std::deque<entry> waiting_;
  /// Of the last `resume`.
  uint64_t now_ms_ = 0;
  bool is_resuming_ = false;
};

} // namespace covey::core
