// What a node knows of the clocks of its cluster's machines.

#pragma once

#include "covey/core/flow/clock_limits.hpp"
#include "covey/core/ring/epoch.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey {

/// Links tell what they measure, the gossiper judges, and all actors read. What
/// is known of a member that has gone stays: clocks go on.
class member_clocks {
public:
  explicit member_clocks(size_t members) : known_(members) {}

  /// Clocks may be off by so much. Set before actors start.
  uint64_t max_drift_us = 60'000'000;

  void measured(core::member_index m, const core::clock_range& clock);
  /// `others`: the members that count; `ours_us`: this machine's clock.
  void judge(const std::vector<core::member_index>& others, int64_t ours_us);

  /// core::clock_limits.
  int64_t time(int64_t ours_us) const {
    return limits().time(ours_us, drift());
  }
  int64_t passed(int64_t ours_us) const {
    return limits().passed(ours_us, drift());
  }
  /// The median of the members' clocks, on which all nodes nearly agree.
  int64_t median(int64_t ours_us) const {
    return limits().passed(ours_us, 0);
  }
  /// How far this machine's clock is ahead of what most clocks allow.
  int64_t ahead(int64_t ours_us) const {
    return ours_us - limits().ours.nearest(ours_us);
  }
  /// How far that of a member is ahead of `time_us`; 0 if it is not known.
  int64_t ahead_of(int64_t time_us, core::member_index m) const;
  bool is_off(int64_t ahead_us) const {
    return ahead_us > drift() || ahead_us < -drift();
  }
  /// Most clocks are known.
  bool known() const {
    return most_known_;
  }
  /// And none of those is off.
  bool agree() const {
    return agree_;
  }

private:
  struct entry {
    std::atomic<int64_t> least_us{-core::clock_limits::none};
    std::atomic<int64_t> most_us{core::clock_limits::none};
  };

  int64_t drift() const {
    return static_cast<int64_t>(max_drift_us);
  }
  core::clock_limits limits() const {
    return {{least_us_, most_us_}, half_us_};
  }
  core::clock_range of(core::member_index m) const {
    return {known_[m].least_us, known_[m].most_us};
  }

  std::vector<entry> known_;
  std::atomic<int64_t> least_us_{-core::clock_limits::none};
  std::atomic<int64_t> most_us_{core::clock_limits::none};
  std::atomic<int64_t> half_us_{core::clock_limits::none};
  // A node that has not been judged yet is alone.
  std::atomic<bool> most_known_{true};
  std::atomic<bool> agree_{true};
};

} // namespace covey
