// The state that all workers of a node share.

#pragma once

#include "covey/actors/node/clients/request_accounts.hpp"
#include "covey/actors/node/cluster_signals.hpp"
#include "covey/actors/node/disk_signals.hpp"
#include "covey/actors/node/worker_state.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>

namespace covey {

/// Actors reach it through their `node_context`.
struct shared_node_state {
  shared_node_state(uint32_t shards, uint32_t worker_count)
    : cluster(shards, worker_count), disk(shards),
      statistics(core::max_members, shards), accounts(worker_count) {
    for (uint32_t i = 0; i < worker_count; ++i)
      workers.emplace_back(workers, i);
  }

  cluster_signals cluster;
  disk_signals disk;
  node_statistics statistics;
  request_accounts accounts;
  std::deque<worker_state> workers;
  /// Use std::atomic_load and std::atomic_store.
  std::shared_ptr<const core::cluster_view> newest_view;
};

} // namespace covey
