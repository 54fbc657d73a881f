// Begins and drives the splits and merges whose sources this node leads.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
#include "covey/core/linearizable/splits/split_driver.hpp"
#include "covey/messages/client_operations.hpp"

#include <map>

namespace covey {

/// Translates between `core::split_driver`s and the partition hosts, because
/// source and target may belong to different workers.
class split_runner {
public:
  /// `bytes_per_s` applies unless the operator has set a rate for moves.
  split_runner(node_context_ptr node,
               const core::live_value<uint64_t>& bytes_per_s)
    : node_(std::move(node)), bytes_per_s_(bytes_per_s) {}

  /// Starts and stops drivers as the epoch and the node's leaders require.
  void update(const core::cluster_view& view, uint64_t now_ms);
  /// The operations to send, each with the worker whose host must get it.
  std::vector<std::pair<uint32_t, client_op>> take_ops(uint64_t now_ms);
  void on_answer(const client_answer& x, uint64_t now_ms);
  /// What the node must propose to end a split or merge.
  std::optional<core::epoch_change> due_change() const;
  /// A split or merge that one of this node's replicas advises. A node begins
  /// none while it copies another.
  std::optional<core::epoch_change>
  advised_split(const core::cluster_view& view) const;

private:
  struct running_split {
    core::split_driver driver;
    uint32_t keyspace = 0;
    uint64_t instance = 0;
    uint32_t source = 0;
    core::copy_progress copy{};
    /// Any failure cancels the split or merge.
    bool is_last_attempt = false;
    /// Otherwise it is a merge, or waits for a backup or a transaction.
    bool is_copying = true;
    /// Of the operation in flight, or 0.
    uint64_t op_id = 0;
    /// The operation was lost with a host that has restarted.
    uint64_t lost_at_ms = 0;
  };

  /// After a split or merge that has not been published, the partition does not
  /// split or merge by itself for a while.
  struct pause {
    uint64_t until_ms = 0;
    /// Empty unless this node has cancelled it.
    std::string reason;
  };

  /// As in core::copy_progress.
  std::vector<uint64_t> disk_room(const core::cluster_view& view) const;
  /// 0 if the size is unknown.
  uint64_t size_of(const core::keyspace& ks,
                   const replica_report& leader) const;
  core::split_decision judge(const core::cluster_view& view,
                             const core::keyspace& ks,
                             const replica_report& leader) const;
  /// Why the split that the leader advises cannot begin, or nothing.
  std::string why_split_waits(const core::cluster_view& view,
                              const core::keyspace& ks,
                              const replica_report& leader) const;
  void update_obstacles(const core::cluster_view& view);
  void check_space(uint64_t era, running_split& split);
  /// Reports a decision other than to publish.
  void note_decision(const running_split& split);
  void update_retirements(const core::cluster_view& view, uint64_t now_ms);
  void finish_op(running_split& split, const client_answer& x, uint64_t now_ms);

  node_context_ptr node_;
  core::live_value<uint64_t> bytes_per_s_;
  /// By era: from when this node proposes to delete the source of a merge.
  std::map<uint64_t, uint64_t> retirements_;
  std::optional<core::end_split> due_retirement_;
  /// By the era of the split or merge.
  std::map<uint64_t, running_split> splits_;
  /// By instance, source and its last slot.
  std::map<std::tuple<uint64_t, uint32_t, uint32_t>, pause> pauses_;
  uint64_t last_op_id_ = 0;
  core::epoch_id epoch_;
  /// When the members' reports of load will reflect that epoch; 0 once they do.
  uint64_t settled_ms_ = 0;
};

} // namespace covey
