// Judges a cluster by a survey: what is wrong, and what to do about it.

#pragma once

#include "covey/messages/survey.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace covey::runtime {

struct partition_row {
  uint32_t id = 0;
  /// As in `covey status`, or "unknown" if its leader may be a connected member
  /// that has sent no report.
  std::string state;
  std::string leader;
  uint64_t term = 0;
  /// The most committed entries that a follower lacks.
  uint64_t lag = 0;
  std::string problem;
  /// Set if the leader should be in this other data centre.
  std::string better_data_centre;
  /// The leader's, or else a follower's.
  wire::PartitionStatus report;
};

struct finding {
  severity level = severity::notice;
  std::string problem;
  std::string action;
  /// A page of the manual, below docs/how-to.
  std::string page;
};

struct cluster_health {
  /// By keyspace, in the order of the ranges.
  std::map<std::string, std::vector<partition_row>> partitions;
  /// The most severe first.
  std::vector<finding> findings;
};

cluster_health health_of_cluster(const cluster_survey& survey);

} // namespace covey::runtime
