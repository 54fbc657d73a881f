// Which members can be reached, and the batches that are waiting for them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/home_order.hpp"
#include "covey/core/flow/replica_latencies.hpp"
#include "covey/messages/handles.hpp"

#include <array>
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
  void set_liveness(liveness_ptr next);
  /// A null `link` means that the connection is lost.
  void set_link(core::member_index m, replica_actor link);

  const view_ptr& view() const {
    return view_;
  }
  /// In the newest view; null if there is none.
  const core::placed_keyspace* find_keyspace(uint32_t id) const {
    if (last_keyspace_ == nullptr || last_keyspace_->id != id)
      last_keyspace_ = view_->find_keyspace(id);
    return last_keyspace_;
  }
  const core::liveness_view& liveness() const {
    return *liveness_;
  }
  const replica_actor& link(core::member_index m) const {
    return peers_[m].link;
  }
  core::replica_latencies& latencies() {
    ++generation_;
    return latencies_;
  }
  uint64_t read_p99_us(core::member_index m) const {
    return latencies_.read_p99_us(m);
  }
  bool one_data_centre() const {
    return one_data_centre_;
  }
  bool any_disk_full() const {
    return any_disk_full_;
  }

  bool reachable(core::member_index m) const {
    return peers_[m].is_reachable;
  }
  /// Reachable, not suspected, and its disk is not stalled.
  bool takes_writes(core::member_index m) const {
    return peers_[m].takes_writes;
  }
  core::home_set unreachable(const core::preference_list& list) const;
  /// Whether a replica that has never been connected is still expected.
  bool expects_replica(const core::preference_list& list,
                       uint64_t now_us) const;
  /// The position of this node among the replicas and fallbacks, if any.
  std::optional<uint8_t> own_place(const core::preference_list& list) const {
    for (uint32_t i = 0; i < list.size; ++i)
      if (list[i] == self_)
        return static_cast<uint8_t>(i);
    return std::nullopt;
  }
  bool is_replica(const core::preference_list& list) const {
    auto place = own_place(list);
    return place && *place < list.homes;
  }
  /// The reachable replicas, best first.
  core::home_order rank(const core::preference_list& list) const;

  /// The operations on `slot` that wait to be sent to the member `to`.
  std::vector<replica_op>& batch_for(core::member_index to, uint16_t slot) {
    return to == self_ ? shard_batches_[core::shard_of(slot, node_->shards)]
                       : peers_[to].batch;
  }
  /// Calls `send(member, destination, operations)` for each batch.
  /// The destination is null if its link has been lost meanwhile.
  template <class Send>
  void take_batches(Send send) {
    ++generation_;
    // Peers first, so that they work while this node does.
    for (core::member_index m = 0; m < peers_.size(); ++m)
      if (!peers_[m].batch.empty())
        send(m, peers_[m].link, std::exchange(peers_[m].batch, {}));
    for (size_t i = 0; i < shards_.size(); ++i)
      if (!shard_batches_[i].empty())
        send(self_, shards_[i], std::exchange(shard_batches_[i], {}));
  }

private:
  struct peer {
    replica_actor link;
    std::vector<replica_op> batch;
    uint64_t expected_until_us;
    // `classify` derives these from the link, the liveness and the view.
    /// The bits of the member's key in `rank` that are equal for all slots.
    uint64_t tier = 0;
    bool is_reachable = false;
    bool takes_writes = false;
  };

  struct cached_rank {
    uint64_t generation = 0;
    /// The replicas, and whether this node is catching up.
    uint64_t key = 0;
    core::home_order order;
  };

  void classify(core::member_index m);
  core::home_order sort_replicas(const core::preference_list& list) const;
  uint64_t latency_of(core::member_index m) const;

  node_context_ptr node_;
  core::member_index self_;
  uint64_t arrival_us_;
  view_ptr view_;
  mutable const core::placed_keyspace* last_keyspace_ = nullptr;
  bool one_data_centre_ = false;
  bool any_disk_full_ = false;
  liveness_ptr liveness_ = std::make_shared<core::liveness_view>();
  std::vector<peer> peers_;
  std::vector<replica_actor> shards_;
  std::vector<std::vector<replica_op>> shard_batches_;
  core::replica_latencies latencies_;
  /// Advances with each batch, and whenever an input of `rank` may change.
  uint64_t generation_ = 1;
  mutable std::array<cached_rank, 32> ranks_;
};

} // namespace covey
