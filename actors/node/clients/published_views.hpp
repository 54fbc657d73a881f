// The views that a node's leaders publish for the reads of its ports.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/core/linearizable/view_executor.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <vector>

namespace covey {

/// What one leader allows. It does not change while it is published.
struct view_terms {
  core::read_basis basis;
  /// Of the replica's rows.
  uint32_t space = 0;
  /// No other leader of this node has had the same number.
  uint64_t leadership = 0;
  /// False if the leader is the only voter, and so confirms itself.
  bool needs_round = true;
  /// Readers add to it, and the leader takes it.
  std::shared_ptr<guarded<core::read_usage>> usage;
};

/// When it was taken, it had every write whose result anyone could know, unless
/// its leader had been deposed. It holds memtables, so it must not be kept.
struct leader_view {
  std::shared_ptr<const view_terms> terms;
  std::shared_ptr<const core::row_snapshot> rows;
};

/// The views of one partition host. Any thread may call `find` and `version`.
class alignas(64) host_views {
public:
  /// Its parts are null if the partition has no view.
  leader_view find(const core::partition_id& id);
  /// Rises with every change. Read it before `find`.
  uint64_t version() const {
    return version_;
  }

  /// Null withdraws the partition's view.
  void publish(const core::partition_id& id,
               std::shared_ptr<const view_terms> terms);
  void publish_rows(std::shared_ptr<const core::row_snapshot> rows);
  /// Whether a reader has found terms. Until then, no rows are needed.
  bool is_wanted() const {
    return is_wanted_.load(std::memory_order_relaxed);
  }
  static uint64_t new_leadership();

private:
  struct contents {
    std::map<core::partition_id, std::shared_ptr<const view_terms>> terms;
    std::shared_ptr<const core::row_snapshot> rows;
  };

  guarded<contents> contents_;
  std::atomic<uint64_t> version_{0};
  std::atomic<bool> is_wanted_{false};
};

/// It outlasts a restart of the hosts.
struct node_views {
  std::vector<host_views> by_worker{core::max_partition_hosts};
};

} // namespace covey
