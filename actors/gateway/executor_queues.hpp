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

  void add(client_op&& op, const core::keyspace& ks) {
    if (ks.is_cache()) {
      add_to_batch(queues_.back().ops, std::move(op));
      return;
    }
    auto hosts = static_cast<uint32_t>(queues_.size()) - 1 - coordinators_;
    auto i = ks.is_linearizable()
               ? coordinators_ + core::worker_of(partition_of(op, ks), hosts)
               : core::shard_of(slot_of(op, ks), coordinators_);
    add_to_batch(queues_.at(i).ops, std::move(op));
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
