// The nodes and slots of a Redis Cluster, as one of its nodes reports them.

#pragma once

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/redis/migration/translation.hpp"

#include <bitset>

namespace covey::core::migration {

/// In place of a shard's ranges: the source is a single server.
inline constexpr const char* whole_source = "*";

class shard_slots {
public:
  /// `ranges` is `whole_source`, or has the form "0-99,200".
  explicit shard_slots(std::string_view ranges);

  size_t size() const {
    return slots_.count();
  }
  bool has_key(std::string_view key) const {
    return slots_[slot_of(key, true)];
  }
  bool overlaps(const shard_slots& other) const {
    return (slots_ & other.slots_).any();
  }
  /// Whether `x`, in the stream of the shard with these slots, shows that keys
  /// have come from another shard.
  bool is_foreign_write(const command& x) const;

private:
  std::bitset<slot_count> slots_;
};

struct cluster_node {
  std::string id;
  /// Each is empty if unknown.
  std::string ip;
  std::string hostname;
  uint16_t port = 0;
  /// The ID of a replica's primary, and otherwise its own.
  std::string primary;
  /// As for `shard_slots`; empty if it has none.
  std::string slots;
  bool is_self = false;
  bool is_failing = false;
  /// A node reports this only of itself.
  bool is_moving_slots = false;
};

using cluster_nodes = std::vector<cluster_node>;

/// `text` is the reply to CLUSTER NODES. Empty if it is malformed.
cluster_nodes parse_cluster_nodes(std::string_view text);

/// Whether the reporting node may lack keys of its cluster.
bool is_partial_shard(const cluster_nodes& nodes);

/// The slots of each shard, in an order that depends only on them. Empty unless
/// all slots are assigned.
std::vector<std::string> shard_layout(const cluster_nodes& nodes);

/// A primary that has any of the slots; or null.
const cluster_node* primary_of(const cluster_nodes& nodes,
                               const shard_slots& slots);

enum class shard_role : uint8_t {
  primary,
  /// It has been replaced, or is cut off from most primaries and may have been.
  deposed,
  resharded,
};

/// What the reporting node is to the shard with `slots`. Only its own slots
/// count, because it learns those of other nodes late.
shard_role role_in_shard(const cluster_nodes& nodes, const std::string& slots);

} // namespace covey::core::migration
