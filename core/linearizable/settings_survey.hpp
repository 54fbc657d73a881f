// Finds out whether a keyspace change has reached the logs of its partitions.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/linearizable/host_share.hpp"

#include <atomic>
#include <memory>
#include <vector>

namespace covey::core {

/// One per node, and thread-safe. Whoever waits for a change polls
/// `count_missing`, and the partition hosts query the replicas meanwhile.
class settings_survey {
public:
  /// The number of partitions of `ks` that are not known to have committed the
  /// settings of `epoch` or a later one. `ks` is of that epoch or a later one.
  /// Starts or prolongs the survey.
  uint32_t count_missing(const keyspace& ks, const epoch_id& epoch,
                         uint64_t now_ms);
  /// The partitions of `share` to query. A survey that nobody polls has none.
  std::vector<partition_id> open_partitions(const host_share& share,
                                            uint64_t now_ms);
  /// A replica has applied the settings of `epoch`.
  void note_logged(const partition_id& partition, const epoch_id& epoch);

private:
  struct survey {
    uint64_t instance = 0;
    epoch_id wanted;
    /// A partition logs only the epochs that concern it.
    partition_places places;
    std::atomic<uint64_t> until_ms{0};
    /// Sorted. The target of a pending split is not asked, because it serves
    /// only under the settings of a later epoch.
    std::vector<uint32_t> partitions;
    /// For each of them.
    std::vector<std::atomic<bool>> confirmed;
  };
  using survey_list = std::vector<std::shared_ptr<survey>>;

  std::shared_ptr<survey> find_or_start(const keyspace& ks,
                                        const epoch_id& epoch, uint64_t now_ms);

  /// Use std::atomic_load and atomic_compare_exchange.
  std::shared_ptr<const survey_list> surveys_ = std::make_shared<survey_list>();
};

} // namespace covey::core
