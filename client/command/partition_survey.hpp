// The state of all partitions of linearizable keyspaces, collected from the
// members.

#pragma once

#include "covey/client/command/options.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/status/partition_geography.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace covey::client {

class partition_survey {
public:
  /// Starts with the keyspaces and the replicas of `first`.
  explicit partition_survey(const wire::StatusReply& first);

  /// Adds the replicas of another member. A failed reply is ignored.
  void add(const wire::StatusReply& reply);

  /// Whether the cluster has no linearizable keyspace.
  bool empty() const {
    return table_.keyspaces().empty();
  }
  /// A row per keyspace, a row per member, the busiest partitions, and the
  /// first few problems. The `unused` keyspaces appear only among the problems.
  std::string text(const std::set<std::string>& unused = {}) const;
  /// How far the keyspace's split or merge is; empty if it has none.
  std::string split_progress(const std::string& keyspace) const;
  /// Why the partition's split waits, or why its last split or merge was
  /// cancelled; empty if its leader reports neither.
  std::string split_obstacle(const std::string& keyspace,
                             uint32_t partition) const;
  /// One object per partition.
  nlohmann::ordered_json json() const;
  /// By keyspace: its leaders in each data centre, and how many are misplaced.
  nlohmann::ordered_json leaders_json() const;
  const partition_table& partitions() const {
    return table_;
  }

  /// A line for each keyspace that has partitions without a leader.
  std::vector<std::string> leaderless() const;
  /// The members with damaged ranges of which no replica has a good copy, and
  /// those that keep a data directory that they have moved aside.
  std::vector<std::string> damage_warnings() const;
  /// The members whose certificate is not valid for their address.
  std::vector<std::string> certificate_warnings() const;
  /// Whether any follower lacks committed entries.
  bool has_lag() const;
  /// Why stopping `member` could interrupt a partition, one line per reason.
  /// Followers must have what was committed at the time of `earlier`.
  std::vector<std::string>
  objections_to_stopping(const std::string& member,
                         const partition_survey& earlier) const;

private:
  struct member_totals {
    uint64_t replicas = 0;
    uint64_t elections = 0;
    uint64_t damaged_ranges = 0;
    uint64_t lost_ranges = 0;
    bool has_certificate_mismatch = false;
    std::vector<std::string> old_directories;
  };

  /// Whether the voter `name` of a partition with a leader does its part, by
  /// its own report and by the leader's.
  bool is_serving(const wire::PartitionStatus& x, const std::string& name,
                  const partition_survey& earlier) const;
  std::string keyspace_table(const std::set<std::string>& unused) const;
  std::string member_table() const;
  /// Empty if the cluster has one data centre.
  std::string leader_table(const std::set<std::string>& unused) const;
  std::string load_table(const std::set<std::string>& unused) const;
  std::string problem_lines() const;

  partition_table table_;
  leader_locations locations_;
  std::set<std::string> data_centres_;
  std::map<std::string, member_totals> members_;
  /// By keyspace, partition and member: the leader that a replica with a copy
  /// follows.
  std::map<std::tuple<std::string, uint32_t, std::string>, std::string>
    followed_;
  /// The keyspaces with a pending split or merge.
  std::map<std::string, wire::KeyspaceStatus> splits_;
};

/// Queries the members that `first` is connected to, unless the cluster has no
/// linearizable keyspace and `asks_always` is false.
partition_survey survey_partitions(const options& opts,
                                   const wire::StatusReply& first,
                                   bool asks_always = false);

} // namespace covey::client
