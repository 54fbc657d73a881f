// The slots that the slot mover has asked anti-entropy to compare.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

namespace covey::core {

/// The slots of one job can be compared in one session.
struct comparison_job {
  uint32_t group = 0;
  member_index peer = 0;
  /// A handoff: the peer gets the records that it lacks, and sends none.
  bool gives = false;
};

inline bool operator<(const comparison_job& x, const comparison_job& y) {
  return std::tie(x.group, x.peer, x.gives)
         < std::tie(y.group, y.peer, y.gives);
}

/// Collects requests for the next session while one is running. Jobs take
/// turns, as do the slots of a job. Duplicate requests are merged.
class repair_requests {
public:
  /// Per session.
  static constexpr size_t max_slots = 1024;

  void add(const comparison_job& job, uint16_t slot) {
    jobs_[job].slots.insert(slot);
  }
  bool empty() const {
    return jobs_.empty();
  }
  void clear() {
    jobs_.clear();
  }

  /// The next job in turn among those that `may` begin now.
  template <class Predicate>
  std::optional<comparison_job> next(uint64_t now_ms, Predicate may) const {
    std::optional<comparison_job> first;
    for (const auto& [job, x] : jobs_) {
      if (now_ms < x.not_before_ms || !may(job))
        continue;
      if (last_ < job)
        return job;
      if (!first)
        first = job;
    }
    return first;
  }

  /// The sorted slots of the next session of a job that `next` has returned.
  std::vector<uint16_t> begin(const comparison_job& job) {
    last_ = job;
    auto& x = jobs_.at(job);
    x.met = false;
    std::set<uint16_t> some;
    auto slot = x.slots.lower_bound(x.from);
    while (some.size() < x.slots.size() && some.size() < max_slots) {
      if (slot == x.slots.end())
        slot = x.slots.begin();
      some.insert(*slot++);
    }
    x.from = slot == x.slots.end() ? 0 : *slot;
    return {some.begin(), some.end()};
  }

  /// Removes the slots that are now `equal`, and returns the requested ones.
  std::vector<uint16_t> met(const comparison_job& job,
                            const std::vector<uint16_t>& equal) {
    std::vector<uint16_t> result;
    auto i = jobs_.find(job);
    if (i == jobs_.end())
      return result;
    for (auto slot : equal)
      if (i->second.slots.erase(slot) > 0)
        result.push_back(slot);
    i->second.met = i->second.met || !result.empty();
    return result;
  }

  /// The job's session has ended. Its remaining slots are compared again, after
  /// a pause if the session has made no progress.
  void ended(const comparison_job& job, uint64_t now_ms, uint64_t pause_ms) {
    auto i = jobs_.find(job);
    if (i == jobs_.end())
      return;
    if (i->second.slots.empty())
      jobs_.erase(i);
    else
      i->second.not_before_ms = i->second.met ? 0 : now_ms + pause_ms;
  }

private:
  struct waiting {
    std::set<uint16_t> slots;
    /// The first slot of the next session.
    uint16_t from = 0;
    bool met = false;
    uint64_t not_before_ms = 0;
  };

  std::map<comparison_job, waiting> jobs_;
  comparison_job last_;
};

} // namespace covey::core
