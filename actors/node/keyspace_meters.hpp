// The usage of each keyspace, shared by all threads of a node.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/usage/room_plan.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <vector>

namespace covey {

/// Of a keyspace or a DynamoDB table.
struct usage_meter {
  /// The size of a cache line keeps the counters of two workers apart.
  struct alignas(64) worker_counter {
    std::atomic<uint64_t> value{0};
  };

  explicit usage_meter(uint32_t workers) : requests(workers) {}

  // Of this node, since its start.
  /// Those that were admitted.
  std::vector<worker_counter> requests;
  std::atomic<uint64_t> size_rejections{0};
  /// Includes pauses.
  std::atomic<uint64_t> rate_rejections{0};
  /// Two of these at the last report. Only the usage exchange uses them.
  uint64_t reported_requests = 0;
  uint64_t reported_rate_rejections = 0;
  /// How much longer this node reports that it has trimmed a stream.
  std::atomic<uint64_t> trim_alert_ms{0};

  // For the request path, which takes no lock.
  std::atomic<uint64_t> total_bytes{0};
  /// As in core::keyspace_usage; 0 while it is unknown.
  std::atomic<uint64_t> member_millirate{0};
  /// As in core::take_from_rate.
  std::atomic<uint64_t> paid_until_ns{0};

  bool is_full(const core::keyspace_quota& quota) const {
    return quota.max_mb != 0 && total_bytes >= uint64_t{quota.max_mb} << 20;
  }
};

struct keyspace_meter : usage_meter {
  using usage_meter::usage_meter;

  /// What each shard stores of a leaderless keyspace.
  guarded<std::map<uint32_t, core::data_count>> shards;
  /// What this node stores.
  guarded<core::data_count> local;
  /// Of the cluster.
  guarded<core::keyspace_usage> total;
  /// Follows from the total, if the keyspace evicts keys.
  guarded<core::room_plan> room;
  /// By ID. The usage exchange removes those of deleted tables.
  guarded<std::map<uint32_t, std::shared_ptr<usage_meter>>> tables;

  std::shared_ptr<usage_meter> of_table(uint32_t id) {
    auto all = tables.lock();
    auto& result = (*all)[id];
    if (!result)
      result
        = std::make_shared<usage_meter>(static_cast<uint32_t>(requests.size()));
    return result;
  }
  /// For a removed keyspace, whose name may be used again.
  void forget_size() {
    shards.lock()->clear();
    tables.lock()->clear();
    *local.lock() = {};
    *total.lock() = {};
    *room.lock() = {};
    total_bytes = 0;
    trim_alert_ms = 0;
  }
};

/// Thread-safe. A meter lasts as long as the process, as its keyspace's name
/// does in the epoch.
class keyspace_meters {
public:
  explicit keyspace_meters(uint32_t workers) : workers_(workers) {}

  /// `keyspace` is the ID of a keyspace in an epoch.
  keyspace_meter& of(uint32_t keyspace) {
    return meters_.lock()->try_emplace(keyspace, workers_).first->second;
  }

  /// dynamodb.stream-budget-mb.
  std::atomic<uint64_t> stream_budget_mb{0};

private:
  uint32_t workers_;
  guarded<std::map<uint32_t, keyspace_meter>> meters_;
};

} // namespace covey
