// One worker's part in linearizable keyspaces, without actors.

#pragma once

#include "covey/actors/linearizable/erasure_preparation.hpp"
#include "covey/actors/linearizable/leader_checks.hpp"
#include "covey/actors/linearizable/replica_set.hpp"
#include "covey/actors/linearizable/row_repairer.hpp"
#include "covey/core/linearizable/batch_router.hpp"
#include "covey/core/linearizable/frame_outbox.hpp"
#include "covey/core/linearizable/host_monitor.hpp"
#include "covey/core/linearizable/relay_table.hpp"
#include "covey/core/linearizable/settings_survey.hpp"

namespace covey {

struct partition_node_options {
  replica_set_options replicas;
  core::router_options router;
  /// The hosts of a node share one.
  std::shared_ptr<core::settings_survey> survey
    = std::make_shared<core::settings_survey>();
};

/// Connects a host's router and replicas with each other and with the hosts
/// of other nodes. It handles only the partitions of its share. The router
/// works while the replicas are stopped.
class partition_node {
public:
  struct output {
    std::vector<core::outgoing_frame> frames;
    std::vector<core::routed_completion> completions;
    /// The partitions whose change feeds have records that a client waits for.
    std::vector<core::partition_id> feed_notices;
    /// Run each on another thread, and then call `job_done`.
    std::vector<partition_job> jobs;
    /// These two are as in `turn_output`.
    std::vector<core::partition_id> exhausted;
    bool has_run_bulk = false;
    /// Another turn must run after `raft::max_deferral_ms`.
    bool needs_timer = false;
    /// Not 0: call `flushed` with it once the engine has been synced.
    uint64_t flush = 0;
    /// Not `ok`: the replicas have stopped because of this.
    storage::status failure = storage::status::ok;
  };

  /// `engine` outlives the node.
  partition_node(storage::engine& engine, const partition_node_options& options,
                 replica_set::view_handle view, core::member_index self,
                 std::function<core::batch_number()> next_number,
                 uint64_t seed);
  partition_node(const partition_node&) = delete;
  partition_node& operator=(const partition_node&) = delete;

  /// Loads the replicas, under the voter id that the view lists.
  void start_replicas();
  void stop_replicas();
  /// Null while they are stopped.
  replica_set* replicas() {
    return replicas_ ? &*replicas_ : nullptr;
  }

  /// Starts a preparation if `round` is new, and otherwise returns the running
  /// one. Round 0 ends it. Null then, and while the replicas are stopped.
  const erasure_preparation* prepare_erasure(uint64_t round, bool is_patient);

  const core::batch_router& router() const {
    return router_;
  }

  /// The caller must stop the replicas first if the voter id changes.
  void adopt(replica_set::view_handle view);
  /// `partition` must be in the share.
  void submit(const core::partition_id& partition, core::routed_request&& x);
  /// Its completion is among those of the requests.
  void check_leader(const leader_checks::check& x) {
    checks_.add(x, replicas());
  }
  /// Takes a result of `core::route_frame`. Returns false if the frame is
  /// malformed or concerns a partition outside the share.
  bool receive(core::member_index from, const core::shared_bytes& frame);
  void disconnected(core::member_index peer);
  /// Returns what has happened to damaged rows since the last tick.
  repair_news tick(const node_conditions& now);
  void flushed(uint64_t sequence);
  void job_done(uint64_t id);

  output run_turn(const node_conditions& now);
  /// If so, `run_turn` must be called again soon.
  bool has_work() const {
    return router_.has_batches() || (replicas_ && replicas_->has_work());
  }

private:
  /// The events between two turns share one reading of the clock.
  uint64_t now_ms() {
    if (!now_ms_)
      now_ms_ = options_.replicas.execution.now_us() / 1000;
    return *now_ms_;
  }
  /// Null if the epoch has no such partition.
  const core::placed_keyspace* keyspace_of(const core::partition_id& id) const;
  std::vector<core::member_index> holders(const core::partition_id& id) const;
  std::optional<core::member_index>
  nearby(const core::partition_id& id, std::optional<core::member_index> leader,
         std::optional<core::member_index> avoided) const;
  /// Sends a batch or response to another member, through its relay if any.
  template <class Item>
  void send_item(core::member_index to, Item x);
  /// Returns the member that has sent a batch or response which `peer` has
  /// delivered. Nothing if the item was passed on to its receiver, or dropped.
  template <class Item>
  std::optional<core::member_index> sender_of(core::member_index peer, Item& x);
  /// If `x` names a leader that this host does not hear, asks that leader
  /// through `peer`.
  void seek_relay(core::member_index peer, const core::batch_response& x);
  void take_batch(core::member_index from, core::batch x);
  void respond(core::member_index to, core::batch_response x);
  void take_response(core::member_index from, const core::batch_response& x);
  void send_batch(core::member_index to, core::batch x);
  void query_settings();
  void peer_lost(const core::peer_host& peer);
  void run_replicas(const node_conditions& now, output& out);

  storage::engine& engine_;
  partition_node_options options_;
  replica_set::view_handle view_;
  std::optional<core::partition_placement> placement_;
  core::member_index self_;
  std::mt19937_64 random_;
  core::batch_router router_;
  core::host_monitor monitor_;
  leader_checks checks_{options_.replicas.execution.planted};
  job_queue jobs_;
  std::optional<replica_set> replicas_;
  /// Exists with `replicas_`.
  std::optional<row_repairer> repairs_;
  std::optional<erasure_preparation> erasure_;
  uint64_t erasure_round_ = 0;
  /// The large messages that their links were delivering at the last tick.
  std::vector<core::frame_outbox::transit> in_transit_;
  core::relay_table relays_;
  std::optional<uint64_t> now_ms_;
  /// When the leaders must send what they have deferred.
  std::optional<uint64_t> hurry_ms_;
  uint64_t life_ = 0;
  /// The result of the last `replica_set::tick`.
  uint64_t majority_ms_ = UINT64_MAX;
  uint64_t requested_flush_ = 0;
  /// Who gets heartbeats, and whether that may be out of date.
  std::set<core::member_index> peers_;
  bool peers_are_stale_ = true;
  core::frame_outbox outbox_;
  std::vector<core::partition_id> feed_notices_;
  /// Heartbeats are frames of their own, because the peer may have to pass them
  /// to several hosts.
  std::set<core::member_index> heartbeats_;
};

} // namespace covey
