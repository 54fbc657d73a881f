// Judges the partitions of linearizable keyspaces by the members' status
// replies, for `covey status` and the console.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace covey {

/// The partitions that a keyspace has now, in the order of their ranges.
std::vector<wire::KeyspaceStatus::Range>
ranges_of(const wire::KeyspaceStatus& x);

/// "healthy", "reconfiguring", "degraded" or "leaderless".
std::string partition_state(const wire::PartitionStatus& x);
/// Why the partition is degraded or leaderless; otherwise empty.
std::string partition_problem(const wire::PartitionStatus& x);

/// Transactions hold their locks for a few round trips. The same threshold as
/// in configs/monitoring/alerts.yml.
inline constexpr uint64_t old_lock_ms = 30'000;

/// What the last step of the partition's split or merge waits for, if anything.
std::string split_wait(const wire::PartitionStatus& x);
/// All that an operator may act on: the `partition_problem`, old locks, the
/// obstacle to a split, and a leader outside `better_data_centre`.
std::string partition_remarks(const wire::PartitionStatus& x,
                              const std::string& better_data_centre);

/// A node reports only its own replicas, and only a leader knows its followers.
class partition_table {
public:
  using keyspace_map
    = std::map<std::string, std::vector<wire::PartitionStatus>>;

  /// Has the partitions of the keyspaces of `status`, and no replica yet.
  explicit partition_table(const wire::StatusReply& status);

  /// Adds the replicas of one member.
  void add(const wire::StatusReply& reply);

  /// By keyspace, in the order of the ranges: the leader's report, or else a
  /// follower's with the leader cleared.
  const keyspace_map& keyspaces() const {
    return keyspaces_;
  }
  /// Null if there is no such partition.
  const wire::PartitionStatus* find(const std::string& keyspace,
                                    uint32_t partition) const;

private:
  keyspace_map keyspaces_;
  /// Indices into the lists of `keyspaces_`.
  std::map<std::pair<std::string, uint32_t>, size_t> places_;
};

} // namespace covey
