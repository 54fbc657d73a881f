// Decides when the members that are waiting to join start as one batch.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace covey::core {

/// A batch can replace most replicas of a slot, so requests depend on its
/// members as soon as it starts. It therefore starts only after they have all
/// been up for a window. That also gives nodes that were started at about the
/// same time a chance to be admitted. A doubtful join is left to the operator.
/// Times are on a monotonic clock.
class join_gatherer {
public:
  /// After this many windows without an admission, members that are not up no
  /// longer delay the others.
  static constexpr uint64_t windows_for_absent_members = 10;

  explicit join_gatherer(uint64_t window_ms = 0) : window_ms_(window_ms) {}

  /// Must be called for each new epoch.
  void adopt(const epoch& x, uint64_t now_ms);
  /// The batch to start, once no change is in progress. Must be called several
  /// times per window.
  std::optional<start_joins> due(const std::function<bool(member_index)>& is_up,
                                 uint64_t now_ms);

private:
  struct candidate {
    member_index index = 0;
    std::optional<uint64_t> up_since_ms;
  };

  uint64_t window_ms_;
  std::map<uuid, candidate> waiting_;
  /// How often each joining member has begun to wait. A member whose join was
  /// postponed waits twice as long each time.
  std::map<uuid, uint32_t> waits_;
  uint64_t last_admission_ms_ = 0;
  bool is_blocked_ = false;
};

} // namespace covey::core
