// The Raft replicas of one partition host.

#pragma once

#include "covey/actors/linearizable/partition_replica.hpp"
#include "covey/actors/node/partition_report.hpp"
#include "covey/core/base/flat_set.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/linearizable/frame_outbox.hpp"
#include "covey/core/linearizable/host_monitor.hpp"
#include "covey/core/linearizable/replica_budget.hpp"
#include "covey/core/linearizable/reserve_guard.hpp"

#include <random>
#include <unordered_map>

namespace covey {

struct replica_set_options {
  core::raft::options raft;
  core::executor_options execution;
  core::operation_limits limits;
  /// The cluster's limits, which replace those in `limits`.
  core::live_value<size_t> key_bytes = limits.key_bytes;
  core::live_value<size_t> value_bytes = limits.value_bytes;
  core::live_value<size_t> bytes_returned = limits.bytes_returned;
  /// Gets the bytes that new replicas receive.
  std::shared_ptr<std::atomic<uint64_t>> copied_bytes
    = std::make_shared<std::atomic<uint64_t>>();
  applied_rows_options rows;
  /// That many long operations of a host run at once.
  size_t long_operations = 2;
  /// That many large operations hold memory at once. The hosts of a node share
  /// their queue.
  size_t large_operations = 2;
  std::shared_ptr<operation_queue> large_queue
    = std::make_shared<operation_queue>();
  /// The partitions of this host.
  core::host_share share;
  std::shared_ptr<change_queue> changes = std::make_shared<change_queue>();
  std::shared_ptr<core::message_audience> audience;
  /// The hosts of a node share one.
  std::shared_ptr<node_views> views = std::make_shared<node_views>();
  /// The hosts of a node share one, so that the next two limits are per node.
  std::shared_ptr<core::replica_budget> budget
    = std::make_shared<core::replica_budget>();
  /// Of the applied entries that all replicas together retain.
  uint64_t retained_bytes = 128 << 20;
  core::live_value<uint64_t> snapshot_bytes_per_s = 100 << 20;
  /// What the followers of all hosts together take while the disk is full.
  uint64_t reserve_bytes = 32 << 20;
  size_t snapshot_page_bytes = 256 << 10;
  /// No further batch starts after a turn has executed for this long.
  uint64_t turn_us = 10'000;
};

class quota_gate;

/// What the node's clock and disk say at the start of a turn.
struct node_conditions {
  /// Milliseconds since 1970.
  uint64_t date_ms = 0;
  bool clock_is_trusted = true;
  bool disk_full = false;
  bool reserve_is_low = false;
  /// The true time may be this much later than `date_ms`.
  uint64_t clock_doubt_ms = 0;
  /// Unless the clock is trusted anyway, it is in each partition for which this
  /// accepts a majority of the voters.
  std::function<bool(core::member_index)> vouches_for_clock = nullptr;
  /// Reading a row does not wait for the disk.
  bool rows_are_cached = true;
  /// The features that the cluster version allows.
  core::feature_set features{core::newest_epoch_format};
  /// Null: no quotas apply.
  quota_gate* quotas = nullptr;
  /// Only ticks call it. Empty: all members are near and connected.
  std::function<core::link_state(core::member_index)> link_to = nullptr;
  /// Other hosts or shards start syncs too. Writes that waited for the end of
  /// one sync would then miss the next.
  bool shares_flusher = false;
};

struct turn_output {
  struct leader_change {
    core::partition_id partition;
    core::member_index leader;
    uint64_t term;
  };

  std::vector<std::pair<core::member_index, core::group_message>> messages;
  std::vector<addressed_response> responses;
  std::vector<leader_change> leaders;
  /// These replicas have used their part of the full disk's reserve.
  std::vector<core::partition_id> exhausted;
  /// New requests should arrive before the next turn.
  bool has_run_bulk = false;
  /// Call `hurry` within `raft::max_deferral_ms`.
  bool needs_hurry = false;
};

/// Creates and removes replicas as epochs require, and runs those that have
/// work in turns. A turn has at most one engine transaction.
class replica_set {
public:
  using view_handle = std::shared_ptr<const core::cluster_view>;

  /// Loads the stored replicas. The references outlive the set, and `jobs` must
  /// forget its jobs when the set is destroyed.
  replica_set(storage::engine& engine, job_queue& jobs,
              const replica_set_options& options, view_handle view,
              core::member_index self, uint64_t seed);

  void adopt(view_handle view);
  // The partition must be in the share.
  void receive(core::member_index from, core::group_message x,
               const core::host_monitor& hosts);
  void submit(core::member_index from, core::batch x);
  /// The round that will confirm a `view_terms::leadership`, unless it has
  /// ended.
  std::optional<uint64_t> request_round(const core::partition_id& id,
                                        uint64_t leadership);
  /// Null if the partition has no replica here.
  partition_replica* find(const core::partition_id& id);
  void peer_changed(const core::peer_host& peer, core::host_monitor::news what);
  /// `in_transit`: the large messages that their links are still delivering.
  /// Returns a time at which each group with stale reads that this host leads
  /// had a majority, or UINT64_MAX if there is no such group.
  uint64_t tick(const node_conditions& now, const core::host_monitor& hosts,
                const std::vector<core::frame_outbox::transit>& in_transit);
  /// Gives a turn to the replicas that may have waited for a job.
  void resume();
  /// The store is durable up to this sequence.
  void flushed(uint64_t sequence);
  void drain();
  /// Lets the leaders send what they have deferred.
  void hurry();
  /// Lets the replica trim its log up to `index`, whatever other replicas need.
  /// Zero restores the usual retention.
  void force_trim(const core::partition_id& id, uint64_t index);

  bool has_work() const {
    return !dirty_.empty() || !reports_.empty() || !pages_.empty();
  }
  /// The output is void if the store has failed.
  turn_output run_turn(const node_conditions& now);

  /// As in `partition_leader::services`.
  void set_damaged_spaces(std::map<uint32_t, bool> x) {
    services_.damaged_spaces = std::move(x);
  }
  partition_store& store() {
    return store_;
  }
  /// Whether the partitions that the epoch places here have its configuration.
  bool is_configured() const;
  /// Whether a replica leads that has other voters to hand over to.
  bool must_hand_over() const;
  /// The members that share a group with this host.
  std::set<core::member_index> peers() const;
  std::vector<replica_report> report() const;
  /// Since the last call.
  partition_activity take_activity();
  /// Whether `report` may have changed since the last call.
  bool take_changed() {
    return std::exchange(changed_, false);
  }

private:
  struct hosted {
    std::unique_ptr<partition_replica> replica;
    /// The last leader and term that `run_turn` has reported.
    std::pair<core::raft::voter_id, uint64_t> reported;
    uint64_t elections = 0;
    uint64_t lost_leaderships = 0;
    /// Not 0: this Raft write is durable, but the replica has not been told.
    uint64_t withheld_write = 0;
    /// The replica is applying a large operation.
    bool has_unapplied_pieces = false;
    /// The last epoch that concerns the partition.
    core::epoch_id epoch;
  };
  struct voter_members {
    std::optional<core::member_index> of(core::raft::voter_id id) const {
      auto i = by_voter.find(id);
      return i == by_voter.end() ? std::nullopt : std::optional{i->second};
    }

    std::unordered_map<core::raft::voter_id, core::member_index> by_voter;
  };
  struct pending_flush {
    uint64_t sequence;
    core::partition_id partition;
    uint64_t write;
  };

  /// Null if the epoch has no such partition.
  const core::placed_keyspace* keyspace_of(const core::partition_id& id) const;
  hosted& add(partition_store::stored_replica stored);
  hosted& create(const core::partition_id& id, const core::placed_keyspace& ks);
  bool trusts_clock(const hosted& x, const node_conditions& now) const;
  void finish(const core::partition_id& id, hosted& x, turn_output& out);
  /// Reads the page of a snapshot step, and then sends it.
  void send_page(uint32_t space, core::member_index to, core::group_message x);
  /// Returns the time for `tick`, of this replica alone.
  uint64_t tick_replica(const core::partition_id& id, hosted& x,
                        const node_conditions& now,
                        const core::host_monitor& hosts);
  void report_disk(const core::partition_id& id);

  const replica_set_options& options_;
  core::raft::voter_id voter_;
  std::mt19937_64 random_;
  partition_store store_;
  partition_leader::services services_;
  row_publisher published_rows_;
  view_handle view_;
  std::optional<core::partition_placement> placement_;
  std::shared_ptr<const std::vector<core::uuid>> member_ids_;
  voter_members members_;
  std::map<uint64_t, const core::placed_keyspace*> instances_;
  std::map<core::partition_id, hosted> replicas_;
  core::flat_set<core::partition_id> dirty_;
  /// Responses that need no replica.
  std::vector<addressed_response> reports_;
  std::vector<std::pair<core::member_index, core::group_message>> pages_;
  /// These wait for a sync, the write-out, or another long operation to end.
  core::flat_set<core::partition_id> waiting_;
  /// These have deferred a message since the last `hurry`.
  core::flat_set<core::partition_id> deferring_;
  std::deque<pending_flush> unflushed_;
  core::log_retention retention_;
  core::reserve_guard reserve_;
  std::vector<core::partition_id> newly_exhausted_;
  turn_budget budget_;
  bool draining_ = false;
  bool changed_ = true;
  bool log_has_grown_ = false;
  uint32_t round_trip_ms_ = 0;
  std::shared_ptr<const core::raft::unfit_voters> unfit_
    = std::make_shared<const core::raft::unfit_voters>();
};

} // namespace covey
