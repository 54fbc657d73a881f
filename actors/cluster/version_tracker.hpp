// The part of the epoch keeper that maintains this node's cluster version.

#pragma once

#include "covey/actors/cluster/epoch_store.hpp"

namespace covey {

class version_tracker {
public:
  explicit version_tracker(const keeper_context& cx) : cx_(cx) {}

  /// Takes the version from `newest`, which must be on disk. A node on a new
  /// data directory can also get it from the members' handshakes.
  void update(const core::epoch& newest);

  /// `newest` with this node's cluster version, as the base of a proposal. This
  /// is how the version of a new cluster enters its epochs, unless a member has
  /// offered a lower one.
  core::epoch with_version(core::epoch newest) const;
  /// Whether this node should propose an epoch only to record its version. A
  /// founder of release 0.6.0 decides on no version once a member is removed,
  /// and its peers would then refuse it.
  bool needs_epoch(const core::epoch& newest) const;

private:
  /// Returns false if the version is not on disk; a later call retries.
  bool store(uint32_t version);

  const keeper_context& cx_;
  /// The version that the data directory is known to record.
  uint32_t stored_ = 0;
  uint64_t next_attempt_ms_ = 0;
};

} // namespace covey
