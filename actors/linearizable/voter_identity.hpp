// The Raft voter id of this node's disk.

#pragma once

#include "covey/storage/engine.hpp"

#include <optional>

namespace covey {

/// A disk that may have lost votes or entries must not use its voter id again.
/// It draws a new one, and takes part in Raft only once the epoch lists that.
/// The ids here are as in `core::member::voter`: 0 is the member's first.
class voter_identity {
public:
  /// `engine` outlives this object.
  explicit voter_identity(storage::engine& engine) : engine_(engine) {}

  struct facts {
    uint64_t listed = 0;
    /// Rises whenever a peer raises a doubt about the disk.
    uint64_t doubts = 0;
    bool is_in_doubt = false;
    /// The epoch has, or has had, a linearizable keyspace.
    bool has_partitions = false;
  };

  /// Stores a new id, taken from `random`, if the facts require one. Returns
  /// whether the node may act under the listed id.
  bool update(const facts& x, uint64_t random);
  /// The id that the epoch should list instead of the one that it does.
  std::optional<uint64_t> unlisted() const {
    return awaits_listing_ ? stored_ : std::nullopt;
  }

private:
  bool load();
  bool store(uint64_t id);

  storage::engine& engine_;
  std::optional<uint64_t> stored_;
  /// `stored_` was drawn by this object, so nobody has used it yet.
  bool awaits_listing_ = false;
  /// The value of `facts::doubts` for which an id was last drawn.
  std::optional<uint64_t> doubts_;
};

} // namespace covey
