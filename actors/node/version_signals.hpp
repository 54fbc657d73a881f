// The cluster version and the members' versions, shared by a node's threads.

#pragma once

#include "covey/core/cluster/ring/feature.hpp"

#include <atomic>
#include <cstdint>

namespace covey {

/// A peer's `core::member_version`, in one word so that a reader never mixes
/// two handshakes.
struct alignas(8) handshake_versions {
  uint32_t newest;
  uint32_t offered;
};

struct version_signals {
  /// The cluster version, or 0 while the node only has an `offer`. It never
  /// falls below that of an epoch.
  /// Written by: the runtime at start-up, and then the epoch keeper, after the
  /// version is on disk and before it publishes an epoch that has it.
  std::atomic<uint32_t> current{core::newest_epoch_format};
  /// The version that a node on a new data directory offers until it knows
  /// whether the whole cluster is new. Otherwise 0.
  /// Written by: the same, and cleared only after `current` is set.
  std::atomic<uint32_t> offer{0};

  /// As `core::member_version::offered`.
  uint32_t offered() const {
    // In this order, a reader cannot miss both.
    const uint32_t pending = offer;
    const uint32_t settled = current;
    return settled != 0 ? settled : pending;
  }
};

} // namespace covey
