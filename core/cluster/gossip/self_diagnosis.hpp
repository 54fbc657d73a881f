// Decides whether this node is sick, and when it may lead again
// (docs/internals/design/sickness.md).

#pragma once

#include "covey/core/base/live_value.hpp"
#include "covey/core/cluster/gossip/member_condition.hpp"

#include <optional>
#include <vector>

namespace covey::core {

/// What the node has observed of itself.
struct own_symptoms {
  work_delays delays{};
  /// A disk job has been running for longer than `gossip.stalled-ms`.
  bool has_hung_job = false;
  /// Since the last update, a replica has lost its leadership without a
  /// handover.
  bool has_lost_leadership = false;
  /// Since the last update, a replica has heard no majority of its group.
  bool was_isolated = false;
};

/// Each node judges only itself, by comparing its delays with those that its
/// peers gossip, so all nodes act on the same verdict. Times are monotonic.
class self_diagnosis {
public:
  /// A delay counts if it is this many times that of most peers.
  static constexpr uint32_t slowness_ratio = 4;
  /// The node is sick once a delay has counted for this long on balance.
  static constexpr uint64_t onset_ms = 2'000;
  /// It has recovered at most this long after the delay last counted.
  static constexpr uint64_t recovery_ms = 3'000;
  /// Each further probation is twice as long as the last, up to the maximum.
  static constexpr uint64_t first_probation_ms = 30'000;
  static constexpr uint64_t max_probation_ms = 480'000;
  /// After this time as a fit node, the next probation is a first one again.
  static constexpr uint64_t forgiveness_ms = 600'000;

  /// A delay below `min_delay_ms` never counts.
  explicit self_diagnosis(const live_value<uint32_t>& min_delay_ms)
    : min_delay_ms_(min_delay_ms) {}

  /// Call it several times a second. `peers` has the delays of the other
  /// members that are up.
  const member_condition& update(const own_symptoms& own,
                                 const std::vector<work_delays>& peers,
                                 uint64_t now_ms);

private:
  /// The resource whose delay counts at this moment.
  sickness suspected(const own_symptoms& own,
                     const std::vector<work_delays>& peers) const;
  void update_probation(const own_symptoms& own, uint64_t now_ms);
  void update_peaks(const work_delays& now, uint64_t now_ms);

  live_value<uint32_t> min_delay_ms_;
  member_condition condition_{true};
  std::optional<uint64_t> updated_ms_;
  /// Rises while a delay counts, and falls otherwise.
  uint64_t evidence_ms_ = 0;
  /// The length of the current or last probation; 0 before the first.
  uint64_t probation_ms_ = 0;
  uint64_t probation_ends_ms_ = 0;
  /// The highest delays of the current second, which ends at that time.
  work_delays peaks_{};
  uint64_t second_ends_ms_ = 0;
};

} // namespace covey::core
