// Knowledge of the cluster that all threads of a node share.

#pragma once

#include "covey/actors/node/address_book.hpp"
#include "covey/actors/node/event_log.hpp"
#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/actors/node/member_clocks.hpp"
#include "covey/actors/node/partition_signals.hpp"
#include "covey/actors/node/scaling_report.hpp"
#include "covey/actors/node/shared_load.hpp"
#include "covey/actors/node/version_signals.hpp"
#include "covey/core/cluster/gossip/member_condition.hpp"
#include "covey/core/cluster/ring/epoch_history.hpp"
#include "covey/messages/caller_directory.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey {

/// What this node knows of one member. Besides the writers named below, the
/// supervisor resets fields with `forget`, before it publishes the view in
/// which a new member has the index.
struct peer_state {
  /// A session with the peer is open.
  /// Written by: the peer's link.
  std::atomic<bool> up{false};
  /// The round-trip time to the peer, as measured by pings.
  /// Written by: the peer's link.
  std::atomic<uint32_t> round_trip_us{0};
  /// The lowest of the recent round trips, which leaves out queues and pauses.
  /// Written by: the peer's link.
  std::atomic<uint32_t> distance_us{0};
  /// Rises whenever a large transfer to or from the peer advances.
  /// Written by: the peer's link and its lanes, on any worker.
  std::atomic<uint32_t> transfer_progress{0};
  /// The link needs no tick before this time on the actor system's clock.
  /// Written by: the peer's link, with relaxed ordering. No other state is
  /// published through this field.
  std::atomic<uint64_t> tick_due_ms{0};
  /// The peer's newest known boot generation.
  /// Written by: the runtime at start-up, and then the peer's link in each
  /// handshake.
  /// The link refuses a process of the peer with an earlier generation.
  std::atomic<uint64_t> run{0};
  /// The peer's highest core::member_row::written, and the boot generation that
  /// reported that count. The handshake returns both to the peer, which detects
  /// from them that its disk is an old copy.
  /// Written by: the runtime at start-up, and then the gossiper.
  /// `written_run` is written first and must be read last. A new count paired
  /// with an earlier generation would put an intact disk in doubt.
  std::atomic<uint64_t> written{0};
  std::atomic<uint64_t> written_run{0};
  /// As core::member_row::carriers_ms: the time of the member's oldest hint or
  /// former slot, either of which can bring an old record back.
  /// Written by: the gossiper, also for this node.
  /// Purging relies on this time. The value must be 0 while the member has not
  /// adopted the gossiper's epoch, and so cannot know its former slots.
  std::atomic<uint64_t> carriers_ms{0};
  /// The peer's core::health, as a number.
  /// Written by: the gossiper.
  std::atomic<uint8_t> health{0};
  /// The member's verdict on itself, as `core::member_verdict` has it.
  /// Written by: the gossiper, also for this node. Safety never depends on
  /// them.
  std::atomic<core::sickness> sickness{core::sickness::none};
  std::atomic<core::fitness> fitness{core::fitness::fit};
  /// The load that the member last reported.
  /// Written by: the gossiper for a peer, and the autoscaler for this node.
  shared_load told;
  /// The port that the peer announces to Redis clients.
  /// Written by: the gossiper.
  std::atomic<uint16_t> redis_port{0};
  /// Null: the member's own address. Use std::atomic_load and atomic_store.
  /// Written by: the gossiper.
  std::shared_ptr<const std::string> redis_host;
  /// Written by: the peer's link, before it sets `up`. A reader that needs the
  /// versions of the running process reads `up` first.
  std::atomic<handshake_versions> versions{handshake_versions{}};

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
    sickness = core::sickness::none;
    fitness = core::fitness::fit;
    versions = handshake_versions{};
    redis_port = 0;
    std::atomic_store(&redis_host, {});
    told.set({});
  }
};

/// Progress of rebalancing, which gossip reports as core::move_state.
struct move_signals {
  explicit move_signals(uint32_t shards) : adopted(shards) {}

  /// By shard: the number of the epoch that its replica uses.
  /// Written by: each storage shard, after it has switched to that epoch.
  /// Rebalancing and purging take the minimum as proof that no shard of this
  /// node still uses an earlier epoch.
  std::vector<std::atomic<uint64_t>> adopted;
  /// The number of the epoch for whose change this node has copied all slots.
  /// Written by: the slot mover, after the copies are verified and, on a
  /// leaving node, all hints are replayed. The change may finish from then on.
  std::atomic<uint64_t> copied{0};
  /// As core::move_state::configured.
  /// Written by: any partition host, once `partition_signals::note_configured`
  /// says that the replicas of all hosts have that epoch's configuration.
  std::atomic<uint64_t> configured{0};
  /// Since when this node has held slots that it no longer replicates, in
  /// milliseconds since 1970. Old records may come from them. 0: it holds none.
  /// Written by: the slot mover, which replaces 0 whenever it adopts a view,
  /// and writes 0 only when it has no former slot left.
  /// The initial value 1 holds purging back until the mover has searched.
  std::atomic<uint64_t> left_over_since_ms{1};
  /// The rate set by an operator. 0: the configured rate.
  /// Written by: the admin actor.
  std::atomic<uint32_t> set_mb_per_s{0};
  /// Bytes copied from and to this node.
  /// Written by: the slot mover and the storage shards, which only add to it.
  std::atomic<uint64_t> carried{0};
  /// Whether this node has client load. Members that copy from this node
  /// receive this field and `slowed`, and adjust their rate.
  /// Written by: the slot mover.
  std::atomic<bool> asked{false};
  /// How often request latency has risen during rebalancing.
  /// Written by: the `latency_publisher` of each worker.
  std::atomic<uint32_t> slowed{0};
  /// The bytes of partitions that this node has received for new replicas since
  /// the active change began.
  /// Written by: the partition hosts, and the slot mover, which resets it.
  std::atomic<uint64_t> partition_bytes{0};
  /// Which joins and changes wait for disk space, with the remedy.
  /// Written by: the slot mover.
  guarded<std::vector<std::string>> room_problems;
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
  /// Written by: every peer link. The flag is never cleared.
  std::atomic<bool> was_linked{false};
  /// The hash of the first epoch of a peer that was founded differently, or 0.
  /// Written by: the supervisor and every peer link. The runtime clears it.
  mutable std::atomic<uint64_t> stranger_seed{0};
  move_signals moves;
  caller_directory callers{std::make_shared<const core::access_policy>()};
  /// Only for comparison: tells without a lock whether a view is the newest.
  /// Written by: the supervisor, as the last step of
  /// `node_context::replace_view`. A thread that sees the new address therefore
  /// also finds the new view and its access policy.
  std::atomic<const void*> newest_view{nullptr};
  /// Incremented on evidence of a newer epoch, so that the keeper fetches it.
  /// Written by: coordinators, storage shards, cache hosts, peer links and the
  /// supervisor.
  std::atomic<uint64_t> epochs_missed{0};
  /// The number of the latest epoch that this node has stored, or may have
  /// voted for.
  /// Written by: the epoch keeper, before it saves or sends a vote.
  /// This node confirms no cache lease on an earlier epoch. With the initial
  /// value it confirms none, until the keeper has loaded its stored vote.
  std::atomic<uint64_t> voted_epoch{UINT64_MAX};
  /// A port counts as full until this `wall_us`, because it refused a client.
  /// Written by: the port brokers of all workers.
  std::atomic<uint64_t> port_full_until_us{0};
  partition_signals partition_hosts;
  keyspace_meters meters;
  version_signals version;
  /// Written by: the surveyor.
  guarded<wire::BackupRecord> backup;
  /// Written by: the DynamoDB port. The surveyor moves them into `backup`.
  guarded<google::protobuf::RepeatedPtrField<wire::TriggerStatus>> new_triggers;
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
  /// Written by: the autoscaler.
  std::shared_ptr<const scaling_report> scaling_
    = std::make_shared<const scaling_report>();
  /// Written by: the runtime at start-up, and then the epoch keeper, after it
  /// has stored an epoch and before it passes that epoch on.
  std::shared_ptr<const core::epoch_history> history_
    = std::make_shared<const core::epoch_history>();
};

} // namespace covey
