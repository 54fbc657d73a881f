// Who comes back without its data again and again.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace covey::core {

struct replacement_pace_config {
  /// Members of one name that may come within `window_ms` without a pause.
  size_t free = 3;
  uint64_t window_ms = 3'600'000;
  /// The first pause; each further one is twice as long.
  uint64_t pause_ms = 10'000;
  uint64_t max_pause_ms = 300'000;
};

/// A process that has lost its disk is a new member each time that it starts.
/// Each such member takes a place and has slots copied, so that they may not
/// follow each other too fast. Times are of a monotonic clock.
class replacement_pace {
public:
  explicit replacement_pace(const replacement_pace_config& config = {})
    : config_(config) {}

  /// The node goes by `x` from now on.
  void adopt(const epoch& x, uint64_t now_ms);

  /// Empty if a new member called `name` may come now, else why not; the same
  /// line until it may.
  std::string objection(const std::string& name, uint64_t now_ms) const;

private:
  replacement_pace_config config_;
  std::set<uuid> known_;
  /// By name: when members came, within the window.
  std::map<std::string, std::vector<uint64_t>> came_ms_;
};

} // namespace covey::core
