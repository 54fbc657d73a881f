// What a node knows of the clocks of its cluster's machines.

#pragma once

#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/flow/clock_limits.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey {

/// For a node that does not know the clocks of most members.
struct clock_fallback {
  /// The links to all reachable members have had time to measure their clocks.
  bool has_waited = false;
  /// The other members that may hold replicas of this node's keys.
  std::vector<core::member_index> replicas;
};

/// Links tell what they measure, the gossiper judges, and all actors read. What
/// is known of a member that has gone stays: clocks go on.
class member_clocks {
public:
  explicit member_clocks(size_t members) : known_(members) {}

  /// Clocks may be off by so much. Set before actors start.
  uint64_t max_drift_us = 60'000'000;

  void measured(core::member_index m, const core::clock_range& clock);
  /// `others`: the members that count; `ours_us`: this machine's clock.
  void judge(const std::vector<core::member_index>& others, int64_t ours_us,
             const clock_fallback& fallback = {});
  void plant(planted_bug bug) {
    planted_ = bug;
  }

  /// core::clock_limits.
  int64_t time(int64_t ours_us) const {
    return limits().time(ours_us, drift());
  }
  int64_t earliest(int64_t ours_us) const {
    return limits().earliest(ours_us);
  }
  int64_t latest(int64_t ours_us) const;
  /// How far this machine's clock is ahead of what most clocks allow.
  int64_t ahead(int64_t ours_us) const {
    return ours_us - limits().ours.nearest(ours_us);
  }
  /// How far that of a member is ahead of `time_us`; 0 if it is not known.
  int64_t ahead_of(int64_t time_us, core::member_index m) const;
  bool is_off(int64_t ahead_us) const {
    return ahead_us > drift() || ahead_us < -drift();
  }
  /// Most clocks are known: of all members, or else of the fallback's replicas.
  bool known() const {
    return most_known_;
  }
  /// Whether the member counts towards a quorum that can replace `known`.
  bool vouches(core::member_index m, core::member_index self) const {
    return has_waited_ && (m == self || known_[m].is_judged);
  }
  /// And none of those is off.
  bool agree() const {
    return agree_;
  }

private:
  struct entry {
    std::atomic<int64_t> least_us{-core::clock_limits::none};
    std::atomic<int64_t> most_us{core::clock_limits::none};
    /// The limits include this clock.
    std::atomic<bool> is_judged{false};
  };

  int64_t drift() const {
    return static_cast<int64_t>(max_drift_us);
  }
  core::clock_limits limits() const {
    return {{least_us_, most_us_}, {half_least_us_, half_most_us_}};
  }
  core::clock_range of(core::member_index m) const {
    return {known_[m].least_us, known_[m].most_us};
  }

  std::vector<entry> known_;
  std::atomic<int64_t> least_us_{-core::clock_limits::none};
  std::atomic<int64_t> most_us_{core::clock_limits::none};
  std::atomic<int64_t> half_least_us_{-core::clock_limits::none};
  std::atomic<int64_t> half_most_us_{core::clock_limits::none};
  std::atomic<bool> has_waited_{false};
  std::atomic<planted_bug> planted_{planted_bug::none};
  // A node that has not been judged yet is alone.
  std::atomic<bool> most_known_{true};
  std::atomic<bool> agree_{true};
};

} // namespace covey
