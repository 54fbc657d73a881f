// Groups a gateway's admitted requests by the actor that executes them.

#pragma once

#include "covey/actors/node/operation_slot.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/messages/client_operations.hpp"
#include "covey/messages/handles.hpp"

#include <utility>
#include <vector>

namespace covey {

/// The partition hosts share the requests of linearizable keyspaces by
/// partition, and the cache host takes those of caches. The coordinators share
/// the others by slot.
class executor_queues {
public:
  executor_queues(const std::vector<coordinator_actor>& coordinators,
                  const std::vector<request_executor_actor>& partition_hosts,
                  const request_executor_actor& cache_host)
    : coordinators_(static_cast<uint32_t>(coordinators.size())) {
    for (const auto& x : coordinators)
      queues_.push_back({x, {}});
    for (const auto& x : partition_hosts)
      queues_.push_back({x, {}});
    queues_.push_back({cache_host, {}});
  }

  /// Copies or moves a request to the end of its executor's batch, and returns
  /// that batch.
  template <class Op>
  std::vector<client_op>& add(Op&& op, const core::keyspace& ks) {
    auto* to = &queues_.back();
    std::optional<uint16_t> key_slot;
    if (ks.is_linearizable()) {
      auto hosts = static_cast<uint32_t>(queues_.size()) - 1 - coordinators_;
      auto host = hosts > 1 ? core::worker_of(partition_of(op, ks), hosts) : 0;
      to = &queues_[coordinators_ + host];
    } else if (!ks.is_cache()) {
      auto slot = static_cast<uint16_t>(slot_of(op, ks));
      if (!has_own_slot(op))
        key_slot = slot;
      to = &queues_.at(core::shard_of(slot, coordinators_));
    }
    add_to_batch(to->ops, std::forward<Op>(op)).key_slot = key_slot;
    return to->ops;
  }

  /// Calls `send(executor, ops)` for each queue that is not empty.
  template <class Send>
  void take_all(Send send) {
    for (auto& x : queues_)
      if (!x.ops.empty())
        send(x.executor, std::exchange(x.ops, {}));
  }

private:
  struct queue {
    request_executor_actor executor;
    std::vector<client_op> ops;
  };

  uint32_t coordinators_;
  std::vector<queue> queues_;
};

} // namespace covey
