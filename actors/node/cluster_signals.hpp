// Knowledge of the cluster that all threads of a node share.

#pragma once

#include "covey/actors/node/address_book.hpp"
#include "covey/actors/node/event_log.hpp"
#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/actors/node/member_clocks.hpp"
#include "covey/actors/node/partition_signals.hpp"
#include "covey/actors/node/scaling_report.hpp"
#include "covey/actors/node/shared_load.hpp"
#include "covey/core/cluster/ring/epoch_history.hpp"
#include "covey/messages/caller_directory.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey {

struct peer_state {
  /// A session with the peer is open.
  std::atomic<bool> up{false};
  std::atomic<uint32_t> round_trip_us{0};
  /// The lowest of the recent round trips, which leaves out queues and pauses.
  std::atomic<uint32_t> distance_us{0};
  /// Rises whenever a large transfer to or from the peer advances.
  std::atomic<uint32_t> transfer_progress{0};
  /// The link needs no tick before this time on the actor system's clock.
  std::atomic<uint64_t> tick_due_ms{0};
  /// The peer's newest known boot generation.
  std::atomic<uint64_t> run{0};
  /// Its highest core::member_row::written, and the generation that sent it.
  std::atomic<uint64_t> written{0};
  std::atomic<uint64_t> written_run{0};
  // From gossip (core::member_row). `carriers_ms` and `told` are also set for
  // this node.
  std::atomic<uint64_t> carriers_ms{0};
  std::atomic<uint8_t> health{0};
  std::atomic<uint32_t> epoch_format{0};
  shared_load told;
  std::atomic<uint16_t> redis_port{0};
  /// Null: the member's own address. Use std::atomic_load and atomic_store.
  std::shared_ptr<const std::string> redis_host;

  bool supports(core::feature wanted) const {
    return core::has_feature(epoch_format, wanted);
  }
  /// An idle link to a suspected peer must check its connection at once.
  bool needs_tick(uint64_t now_ms) const {
    return now_ms >= tick_due_ms || (health != 0 && up);
  }
  /// Called when a new member reuses the index.
  void forget() {
    up = false;
    round_trip_us = distance_us = 0;
    run = written = written_run = carriers_ms = 0;
    health = 0;
    epoch_format = 0;
    redis_port = 0;
    std::atomic_store(&redis_host, {});
    told.set({});
  }
};

/// Progress of rebalancing, which gossip reports as core::move_state.
struct move_signals {
  explicit move_signals(uint32_t shards) : adopted(shards) {}

  /// By shard: the number of the epoch that its replica uses.
  std::vector<std::atomic<uint64_t>> adopted;
  /// The number of the epoch for whose change this node has copied all slots.
  std::atomic<uint64_t> copied{0};
  /// As core::move_state::configured.
  std::atomic<uint64_t> configured{0};
  /// Since when this node has held slots that it no longer replicates, in
  /// milliseconds since 1970. Old records may come from them. 0: it holds none.
  std::atomic<uint64_t> left_over_since_ms{1};
  /// The rate set by an operator. 0: the configured rate.
  std::atomic<uint32_t> set_mb_per_s{0};
  /// Bytes copied from and to this node.
  std::atomic<uint64_t> carried{0};
  /// Reported to members that copy from this node: whether it has client load,
  /// and how often request latency has risen.
  std::atomic<bool> asked{false};
  std::atomic<uint32_t> slowed{0};
};

/// Every member is safe to use from any thread.
struct cluster_signals {
  cluster_signals(uint32_t shards, uint32_t workers)
    : clocks(core::max_members), peers(core::max_members), moves(shards),
      meters(workers) {}

  address_book addresses{core::max_members};
  member_clocks clocks;
  /// By member.
  std::vector<peer_state> peers;
  /// Some peer has accepted a session with this process.
  std::atomic<bool> was_linked{false};
  move_signals moves;
  caller_directory callers{std::make_shared<const core::access_policy>()};
  /// Only for comparison: tells without a lock whether a view is the newest.
  std::atomic<const void*> newest_view{nullptr};
  /// Incremented on evidence of a newer epoch, so that the keeper fetches it.
  std::atomic<uint64_t> epochs_missed{0};
  /// The number of the latest epoch that this node has stored, or may have
  /// voted for. It is set before the vote is sent.
  std::atomic<uint64_t> voted_epoch{UINT64_MAX};
  /// The newest context format that all members are known to read.
  std::atomic<uint32_t> token_format{0};
  partition_signals partition_hosts;
  keyspace_meters meters;
  event_log events;
  /// Warnings and errors of the log. Separate, so that they displace no event.
  event_log warnings;

  /// The ancestors of the newest epoch on disk.
  std::shared_ptr<const core::epoch_history> history() const {
    return std::atomic_load(&history_);
  }
  void replace_history(core::epoch_history next) {
    std::atomic_store(
      &history_, std::make_shared<const core::epoch_history>(std::move(next)));
  }
  /// The autoscaler's latest report.
  std::shared_ptr<const scaling_report> scaling() const {
    return std::atomic_load(&scaling_);
  }
  void replace_scaling(scaling_report next) {
    std::atomic_store(&scaling_,
                      std::make_shared<const scaling_report>(std::move(next)));
  }
  /// This node's Raft replicas, at most a moment ago.
  std::shared_ptr<const std::vector<replica_report>> partitions() const {
    return std::make_shared<const std::vector<replica_report>>(
      partition_hosts.replicas());
  }

private:
  std::shared_ptr<const scaling_report> scaling_
    = std::make_shared<const scaling_report>();
  std::shared_ptr<const core::epoch_history> history_
    = std::make_shared<const core::epoch_history>();
};

} // namespace covey
