// Collects the changes for the next point while a long one is being read.

#pragma once

#include "covey/client/archive/changed_keys.hpp"

#include <future>

namespace covey::client {

/// Reads the feed every few seconds, on a thread of its own. Otherwise the feed
/// could overflow during each scan, and so cause the next one.
class feed_drain {
public:
  explicit feed_drain(std::unique_ptr<changed_keys> changes)
    : changes_(std::move(changes)),
      running_(
        std::async(std::launch::async, [this, stop = stop_.get_future()] {
          while (stop.wait_for(std::chrono::seconds{3})
                 == std::future_status::timeout)
            changes_->read({});
        })) {}
  ~feed_drain() {
    if (running_.valid())
      stop_.set_value();
  }
  feed_drain(const feed_drain&) = delete;
  feed_drain& operator=(const feed_drain&) = delete;

  /// Call it at most once. Null if reading has failed.
  std::unique_ptr<changed_keys> finish() {
    stop_.set_value();
    try {
      running_.get();
    } catch (const tool_error&) {
      return nullptr;
    }
    return std::move(changes_);
  }

private:
  std::unique_ptr<changed_keys> changes_;
  std::promise<void> stop_;
  std::future<void> running_;
};

} // namespace covey::client
