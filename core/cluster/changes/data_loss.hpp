// What is lost with members that are gone for good, and who decides to go on.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// Slots of a keyspace of which as many replicas are left.
struct slot_loss {
  std::string keyspace;
  uint32_t replicas = 0;
  uint32_t left = 0;
  /// Sorted.
  std::vector<uint16_t> slots;
};

/// What the change that is under way in `x` does without: by keyspace, the
/// worst first. Slots that have lost nothing are not there.
std::vector<slot_loss> losses_of(const epoch& x);

/// The change that has slots begin anew that nobody can give for the change
/// under way; nothing, and `error` one line, if there are none, or if somebody
/// may have their data yet. Members that were given up or replaced do not come
/// back; any other has to be `named`, and must not be up.
std::optional<accept_loss> accepted_loss(const cluster_view& view,
                                         const liveness_view& seen,
                                         const std::vector<uuid>& named,
                                         std::string& error);

} // namespace covey::core
