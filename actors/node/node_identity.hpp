// Facts about a node that are fixed before its actors start.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace covey::core {
class procedure_table;
}

namespace covey {

struct node_identity {
  core::member_index self = 0;
  /// Version and commit of this program.
  std::string build;
  /// What the executors of all policies run. It has static storage.
  const core::procedure_table* procedures = nullptr;
  /// 0: the Redis port is off.
  uint16_t redis_port = 0;
  /// Where Redis clients are sent. An empty host is the member's own address.
  std::string announced_redis_host;
  uint16_t announced_redis_port = 0;
  uint32_t shards = 1;
  /// Of the cgroup, or limits.memory-mb. 0: there is none.
  uint64_t memory_limit_bytes = 0;
  /// Number of the epoch that the process started with.
  uint64_t first_epoch = 0;
  size_t members_before_reuse = core::members_before_reuse;
  /// Boot generations of this process and the previous one.
  uint64_t run = 0;
  uint64_t previous_run = 0;
  /// The boot generations recorded on disk, sorted and without gaps. Empty:
  /// only `previous_run`.
  std::vector<uint64_t> earlier_runs;
  /// Commits of all shards that were on disk at the start.
  uint64_t written_before = 0;
  /// Binds context tokens to the cluster.
  uint64_t token_key = 0;
  /// Hash of the first epoch, which came from the configuration.
  uint64_t seed_hash = 0;
  /// Hash of the epoch that the current configuration describes, or 0. Matters
  /// only until the cluster decides an epoch.
  uint64_t configured_hash = 0;
  /// As the node's settings name them.
  core::port_keyspaces ports;
  /// It counts the sizes of its data, so the planner can place replicas by
  /// room.
  bool counts_data = false;
  /// The configured keyspaces whose replication no setting names.
  std::set<std::string> default_replications;

  /// Whether a peer has seen a boot generation that is missing from this disk.
  bool has_forgotten(uint64_t met_run) const {
    const auto& known = earlier_runs;
    auto first = known.empty() ? previous_run : known.front();
    return met_run > first && met_run != run
           && !std::binary_search(known.begin(), known.end(), met_run);
  }
};

} // namespace covey
