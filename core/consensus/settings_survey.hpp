// Finds out whether a keyspace change has reached the logs of its partitions.

#pragma once

#include "covey/core/consensus/host_share.hpp"
#include "covey/core/ring/epoch.hpp"

#include <map>
#include <mutex>
#include <vector>

namespace covey::core {

/// One per node, and thread-safe. Whoever waits for a change polls
/// `count_missing`, and the partition hosts query the replicas meanwhile.
class settings_survey {
public:
  /// The number of partitions of `ks` that are not known to have committed the
  /// settings of `epoch` or a later one. Starts or prolongs the survey.
  uint32_t count_missing(const keyspace& ks, const epoch_id& epoch,
                         uint64_t now_ms);
  /// The partitions of `share` to query. Ends the surveys that nobody polls.
  std::vector<partition_id> open_partitions(const host_share& share,
                                            uint64_t now_ms);
  /// A replica has applied the settings of `epoch`.
  void note_logged(const partition_id& partition, const epoch_id& epoch);

private:
  struct survey {
    epoch_id wanted;
    uint64_t until_ms = 0;
    /// By partition.
    std::vector<epoch_id> logged;
  };

  std::mutex mutex_;
  /// By instance.
  std::map<uint64_t, survey> surveys_;
};

} // namespace covey::core
