// Groups a gateway's admitted requests by the actor that executes them.

#pragma once

#include "covey/actors/node/batch.hpp"
#include "covey/core/ring/cluster_view.hpp"
#include "covey/messages/client_operations.hpp"
#include "covey/messages/handles.hpp"

#include <utility>
#include <vector>

namespace covey {

/// The partition host executes the requests of linearizable keyspaces. The
/// coordinators share the others by slot.
class executor_queues {
public:
  executor_queues(const std::vector<coordinator_actor>& coordinators,
                  const request_executor_actor& partition_host) {
    for (const auto& x : coordinators)
      queues_.push_back({x, {}});
    queues_.push_back({partition_host, {}});
  }

  void add(client_op&& op, const core::keyspace& ks) {
    const auto* scan = op.find<client_scan>();
    auto slot
      = scan != nullptr ? scan->slot : core::slot_of(op.key, ks.hash_tags);
    auto last = queues_.size() - 1;
    queues_[ks.is_linearizable() ? last : slot % last].ops.push_back(
      std::move(op));
  }

  /// Calls `send(executor, ops)` for each queue that is not empty.
  template <class Send>
  void take_all(Send send) {
    for (auto& x : queues_)
      if (!x.ops.empty())
        send(x.executor, take_batch(x.ops));
  }

private:
  struct queue {
    request_executor_actor executor;
    std::vector<client_op> ops;
  };

  std::vector<queue> queues_;
};

} // namespace covey
