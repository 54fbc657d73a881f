// What a node tells operators about its Raft replicas.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/eviction_policy.hpp"
#include "covey/core/linearizable/transactions/lock_report.hpp"
#include "covey/core/linearizable/transactions/transaction_step.hpp"

#include <optional>
#include <vector>

namespace covey {

struct follower_report {
  core::member_index member = 0;
  /// Committed entries that the follower is not known to have.
  uint64_t lag = 0;
  bool responds = false;
  bool receives_snapshot = false;
};

struct replica_report {
  uint32_t keyspace = 0;
  uint32_t partition = 0;
  /// The prefix of the replica's rows in the table.
  uint32_t space = 0;
  uint64_t term = 0;
  uint64_t applied = 0;
  std::optional<core::member_index> leader;
  /// The `wall_us` until which other nodes' reports may name the previous
  /// leader.
  uint64_t leader_new_until_us = 0;
  /// False until a snapshot has arrived.
  bool has_copy = false;
  bool is_reconfiguring = false;
  /// Counts voters whose id has been replaced, which `voters` omits.
  uint32_t voter_count = 0;
  std::vector<core::member_index> voters;
  /// Only at the leader.
  std::vector<follower_report> followers;
  core::split_report splits;
  core::lock_report locks;
  std::optional<core::room_claim> room;
  /// Parts of transactions that their gateways have not finished in time.
  std::vector<core::part_header> overdue_parts;
};

struct partition_activity {
  /// Elections that the node has started.
  uint64_t elections = 0;
  /// As `raft::node::lost_leaderships`.
  uint64_t lost_leaderships = 0;
  /// A replica has no leader, and hears no majority of its group.
  bool is_isolated = false;
  uint64_t snapshot_bytes = 0;
  uint64_t long_operations = 0;
  /// Ticks at which writes waited for the write-out.
  uint64_t slowed_ticks = 0;
  /// The highest of the partitions that the node leads.
  uint64_t expiry_lag_ms = 0;
  /// Operations that a replica has served as stale reads, and those that it has
  /// left to the leader.
  uint64_t stale_reads = 0;
  uint64_t refused_stale_reads = 0;
  uint64_t evictions = 0;
  /// Prepared parts of transactions that the node's leaders have aborted.
  uint64_t aborts = 0;
};

} // namespace covey
