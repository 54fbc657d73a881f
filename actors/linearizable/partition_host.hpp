// The partition host: serves one worker's share of the linearizable keyspaces.

#pragma once

#include "covey/actors/linearizable/partition_clients.hpp"
#include "covey/actors/linearizable/partition_helper.hpp"
#include "covey/actors/linearizable/partition_node.hpp"
#include "covey/actors/linearizable/split_runner.hpp"
#include "covey/actors/linearizable/step_sender.hpp"
#include "covey/actors/linearizable/voter_identity.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/node/quota_gate.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace covey {

struct partition_host_config {
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// Spawns a `partition_helper`. It exits with the host.
  std::function<partition_helper_actor()> start_helper;
  /// The actor supplies the monotonic clock, the share and the budget.
  partition_node_options partitions;
  /// Ticks that arrive sooner after the last one were queued behind a stall of
  /// this node, and say nothing about its peers.
  uint64_t min_tick_ms = 25;
  /// A starting node waits this long for all its peers, any of which may know
  /// that its disk is an old copy.
  uint64_t greeting_ms = 3000;
  /// After a storage failure, and between proposals for the epoch.
  uint64_t retry_ms = 1000;
  uint64_t seed = 0;
  planted_bug planted = planted_bug::none;
};

class partition_host_state {
public:
  explicit partition_host_state(partition_host_actor::pointer self)
    : self_(self) {}

  partition_host_actor::behavior_type start(const partition_host_config& config,
                                            const node_context_ptr& node,
                                            const flusher_actor& flusher,
                                            const epoch_keeper_actor& keeper,
                                            event_loop* loop);

  static inline constexpr const char* name = "partition-host";

private:
  partition_host_actor::behavior_type handlers();
  uint64_t now_us() const;
  const node_conditions& conditions();
  void adopt(view_ptr next);
  /// Starts or stops the replicas as the voter id and the disk require.
  void supervise_replicas();
  bool awaits_greetings() const;
  /// The change that this node should propose for the partitions, if any.
  std::optional<core::epoch_change> due_change();
  void propose_changes();
  void advance_splits();
  void send_steps();
  void receive(partition_frame frame);
  void flushed(uint64_t sequence);
  void tick();
  void publish();
  void report_repairs(const repair_news& news);
  void prepare_erasure(uint64_t now_ms);
  void schedule_turn();
  void run_turn();
  void dispatch_jobs();

  partition_host_actor::pointer self_;
  /// Null in tests without a middleman.
  event_loop* loop_ = nullptr;
  partition_host_config config_;
  node_context_ptr node_;
  std::unique_ptr<quota_gate> quotas_;
  flusher_actor flusher_;
  epoch_keeper_actor keeper_;
  view_ptr view_;
  std::mt19937_64 random_;
  /// By worker, including this one.
  std::vector<partition_host_actor> hosts_;
  /// Only the first host has one. It decides for the whole node when to vote,
  /// and what to propose.
  std::optional<voter_identity> identity_;
  /// Also only in the first host.
  std::optional<split_runner> splits_;
  // Constructed by `start`.
  std::optional<partition_node> partitions_;
  std::optional<step_sender> steps_;
  std::optional<partition_clients> clients_;
  std::optional<helper_pool> helpers_;
  std::map<core::member_index, partition_link_actor> links_;
  node_conditions conditions_;
  /// The most durable commits of other hosts and of shards that were seen.
  int64_t other_commits_ = INT64_MIN;
  /// Monotonic times, in milliseconds.
  struct {
    uint64_t started = 0;
    uint64_t last_tick = 0;
    uint64_t next_load = 0;
    uint64_t failing_until = 0;
    uint64_t next_failure_log = 0;
    uint64_t next_proposal = 0;
    /// Since when a keyspace has been waiting to be founded or closed.
    std::optional<uint64_t> change_pending;
    uint64_t next_report = 0;
  } times_;
  /// The epoch has, or has had, partitions.
  bool has_partitions_ = false;
  /// The features that were allowed at the last tick or view.
  core::feature_set features_;
  bool is_proposing_ = false;
  bool turn_scheduled_ = false;
  caf::typed_response_promise<bool> drained_;
};

/// Spawn with `sys.spawn(partition_host, config, node, flusher, keeper)`.
partition_host_actor::behavior_type
partition_host(loop_pointer<partition_host_actor, partition_host_state> self,
               const partition_host_config& config,
               const node_context_ptr& node, const flusher_actor& flusher,
               const epoch_keeper_actor& keeper);

} // namespace covey
