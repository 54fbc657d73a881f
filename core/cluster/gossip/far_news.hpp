// Which changes in other data centres are worth a line in the log.

#pragma once

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

/// A data centre that cannot be reached is one event, however many nodes it
/// has, and a line that falters for a moment is none.
class far_news {
public:
  /// Members that have gone or come back for longer than this.
  static constexpr uint64_t settle_ms = 3'000;

  struct event {
    /// Empty: it is about one member alone.
    std::string data_centre;
    /// Who went or came, ascending.
    std::vector<member_index> members;
    bool up = false;
  };

  /// Call it as time passes; `now_ms` is of a monotonic clock.
  std::vector<event> look(const std::vector<member>& members, member_index self,
                          const liveness_view& view, uint64_t now_ms);

private:
  struct known {
    uuid id;
    bool up = true;
    /// Since when it is not as it was told; 0: it is.
    uint64_t changed_ms = 0;
  };

  std::vector<known> known_;
  /// Told to be away as a whole.
  std::vector<std::string> away_;
};

} // namespace covey::core
