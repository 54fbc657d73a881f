// The data centres that have replicas of the keyspace. Each is a region.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <set>

namespace covey::core::dynamodb {

/// Whether a member that has not been removed is in this data centre.
bool has_data_centre(const epoch& cluster, const std::string& name);

class keyspace_regions {
public:
  /// A missing keyspace has no regions.
  keyspace_regions(const epoch& cluster, std::string name);

  /// Whether the data centre has a replica of every partition.
  bool is_replicated(const std::string& region) const {
    return current_.count(region) != 0;
  }
  /// The same, once the cluster's pending changes have finished.
  bool is_planned(const std::string& region) const {
    return planned_.count(region) != 0;
  }
  /// Tells an operator how to add the regions that are not planned. Empty if
  /// all are.
  std::string advice(const std::set<std::string>& regions) const;

private:
  std::string name_;
  std::set<std::string> current_;
  std::set<std::string> planned_;
  /// The planned number of members and of replicas in each data centre.
  std::map<std::string, uint32_t> members_;
  replication_spec replication_;
  /// The keyspaces whose replication can only change with this one's.
  std::set<std::string> companions_;
};

} // namespace covey::core::dynamodb
