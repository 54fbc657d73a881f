// Work that a partition host passes to other threads.

#pragma once

#include "covey/storage/engine.hpp"

#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace covey {

struct partition_job {
  uint64_t id = 0;
  /// Writes the tables. A host has at most one such job at a time.
  bool is_upkeep = false;
  /// Owns everything that it uses, because it may outlive its replica.
  std::function<void(storage::session&)> run;
  /// It may compute for long, so its duration says nothing about the disk.
  bool is_long = false;
};

/// Collects jobs, and calls a function on the host's thread after each.
class job_queue {
public:
  void add(partition_job x, std::function<void()> then) {
    x.id = ++last_id_;
    unfinished_.emplace(x.id, std::move(then));
    unsent_.push_back(std::move(x));
  }
  std::vector<partition_job> take() {
    return std::exchange(unsent_, {});
  }
  bool has_jobs() const {
    return !unsent_.empty();
  }
  void finish(uint64_t id) {
    if (auto x = unfinished_.extract(id))
      x.mapped()();
  }
  /// Nothing follows the jobs that were added so far.
  void forget_all() {
    unsent_.clear();
    unfinished_.clear();
  }

private:
  uint64_t last_id_ = 0;
  std::vector<partition_job> unsent_;
  std::map<uint64_t, std::function<void()>> unfinished_;
};

} // namespace covey
