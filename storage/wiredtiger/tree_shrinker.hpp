// Gives the free space inside a B-tree file back to the file system.

#pragma once

#include <wiredtiger.h>

#include <chrono>
#include <optional>
#include <string>

namespace covey::storage {

/// Compacts one table when two thirds of its file have been free for a while.
/// Checkpoints alone leave up to half of a busy table's file free.
class tree_shrinker {
public:
  using clock = std::chrono::steady_clock;

  tree_shrinker(std::string uri, std::chrono::seconds checkpoint_interval)
    : uri_(std::move(uri)), usual_delay_(2 * checkpoint_interval),
      delay_(usual_delay_) {}

  /// Compacts for about three seconds at most, plus two checkpoints.
  void step(WT_SESSION* session, clock::time_point now);

private:
  std::string uri_;
  std::chrono::seconds usual_delay_;
  /// Doubles after each attempt that did not shrink the file.
  std::chrono::seconds delay_;
  std::optional<clock::time_point> wasteful_since_;
};

} // namespace covey::storage
