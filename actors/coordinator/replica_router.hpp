// Which members can be reached, and the batches that are waiting for them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/home_order.hpp"
#include "covey/core/flow/replica_latencies.hpp"
#include "covey/messages/handles.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace covey {

/// Sends nothing itself: the owning actor calls `take_batches`.
class replica_router {
public:
  /// `shards` are the replicas of this node. A new member is expected to
  /// connect within `arrival_us`.
  replica_router(node_context_ptr node, std::vector<replica_actor> shards,
                 uint64_t arrival_us);

  void set_view(view_ptr next);
  void set_liveness(liveness_ptr next) {
    liveness_ = std::move(next);
  }
  /// A null `link` means that the connection is lost.
  void set_link(core::member_index m, replica_actor link);

  const view_ptr& view() const {
    return view_;
  }
  const core::liveness_view& liveness() const {
    return *liveness_;
  }
  const replica_actor& link(core::member_index m) const {
    return peers_[m].link;
  }
  core::replica_latencies& latencies() {
    return latencies_;
  }
  bool one_data_centre() const {
    return one_data_centre_;
  }

  bool reachable(core::member_index m) const {
    return m == node_->self || link(m) != nullptr;
  }
  /// Reachable, not suspected, and its disk is not stalled.
  bool takes_writes(core::member_index m) const;
  core::home_set unreachable(const core::preference_list& list) const;
  /// Whether a replica that has never been connected is still expected.
  bool expects_replica(const core::preference_list& list,
                       uint64_t now_us) const;
  /// The position of this node among the replicas and fallbacks, if any.
  std::optional<uint8_t> own_place(const core::preference_list& list) const;
  /// The reachable replicas, best first.
  core::home_order rank(const core::preference_list& list) const;
  /// The newest context format that all live members read; nothing until all
  /// of them have reported one.
  std::optional<uint32_t> common_token_format() const;

  void enqueue(core::member_index to, replica_op&& op);
  /// Calls `send(member, destination, operations)` for each batch.
  /// The destination is null if its link has been lost meanwhile.
  template <class Send>
  void take_batches(Send send) {
    // Peers first, so that they work while this node does.
    for (core::member_index m = 0; m < peers_.size(); ++m)
      if (!peers_[m].batch.empty())
        send(m, peers_[m].link, std::exchange(peers_[m].batch, {}));
    for (size_t i = 0; i < shards_.size(); ++i)
      if (!shard_batches_[i].empty())
        send(node_->self, shards_[i], std::exchange(shard_batches_[i], {}));
  }

private:
  struct peer {
    replica_actor link;
    std::vector<replica_op> batch;
    uint64_t expected_until_us;
  };

  uint64_t latency_of(core::member_index m) const;

  node_context_ptr node_;
  uint64_t arrival_us_;
  view_ptr view_;
  bool one_data_centre_ = false;
  liveness_ptr liveness_ = std::make_shared<core::liveness_view>();
  std::vector<peer> peers_;
  std::vector<replica_actor> shards_;
  std::vector<std::vector<replica_op>> shard_batches_;
  core::replica_latencies latencies_;
};

} // namespace covey
