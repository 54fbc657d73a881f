// Which epochs led to the newest one: what tells a cluster from others of its
// name.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Older ones are forgotten. A node that was away for longer is known by how
/// its cluster began.
inline constexpr size_t max_past_epochs = 256;

/// The configuration gives the first epoch. All others were decided.
inline bool is_configured(const epoch_id& x) {
  return x == epoch_id{1, 1};
}

/// An id is decided once. So two nodes that know different epochs by one id are
/// of two clusters, or of one that has been torn apart.
struct epoch_history {
  struct entry {
    epoch_id id;
    uint64_t hash = 0;
  };

  /// Hash of the configuration that the cluster began with. It may have been
  /// edited since, so that epoch 1.1 of a node can have another one.
  uint64_t seed = 0;
  /// All epochs since that beginning were noted, but for those that this node
  /// has skipped. Stores of commit 6568954 have noted none.
  bool whole = false;
  /// Sorted by id. Empty: a peer that tells of none.
  std::vector<entry> epochs;

  /// Notes that `x` is the newest one.
  void add(const epoch& x);
};

enum class kinship : uint8_t {
  same,
  /// Both began as one cluster, and have decided an epoch differently.
  fork,
  /// Of another cluster.
  stranger,
};

/// Whoever tells of no epochs is taken for one of ours.
kinship compare(const epoch_history& x, const epoch_history& y);

/// What a node of history `ours` knows once it goes by `next`, which it heard
/// of from one of history `theirs`.
epoch_history follow(const epoch_history& ours, const epoch_history& theirs,
                     const epoch& next);

/// Bytes: docs/internals/format/epoch.md.
std::string encode(const epoch_history& x);
/// Nothing if the bytes are malformed.
std::optional<epoch_history> decode_epoch_history(std::string_view bytes);

} // namespace covey::core
