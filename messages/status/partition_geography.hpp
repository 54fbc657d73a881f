// Judges the data centres of leaders and voters by the members' status replies,
// for `covey status`, the metrics and the console.

#pragma once

#include "covey/messages/status/partition_health.hpp"

namespace covey {

/// Where leaders are, and where they should be.
class leader_locations {
public:
  /// Takes the members and keyspaces of `status`.
  explicit leader_locations(const wire::StatusReply& status);

  /// Empty if there is no such member.
  std::string data_centre_of(const std::string& member) const;
  /// The data centre that should lead the partition, if its leader is in
  /// another one: the first of the keyspace's `leaders` that has a voter, or
  /// else the one with a majority of the voters. Otherwise empty.
  std::string better_data_centre(const wire::PartitionStatus& x) const;
  /// By data centre.
  std::map<std::string, uint32_t>
  count_voters(const wire::PartitionStatus& x) const;

private:
  /// By member.
  std::map<std::string, std::string> data_centres_;
  /// By keyspace.
  std::map<std::string, std::vector<std::string>> preferences_;
};

/// The sentence is "PROBLEM; ADVICE 'COMMAND'".
struct outage_risk {
  std::string problem;
  std::string advice;
  std::string command;
};

/// The linearizable keyspaces, and the majority of the members, that would not
/// survive the loss of one data centre. Empty if the cluster has only one.
std::vector<outage_risk> outage_risks(const wire::StatusReply& status,
                                      const partition_table& partitions);

/// The keyspaces whose replication would not survive the loss of one node.
/// Empty if the cluster has only one.
std::vector<outage_risk> node_loss_risks(const wire::StatusReply& status);

} // namespace covey
