// The admin actor: serves the status and changes to keyspaces and members.
// Clients reach it through the gateway, which delegates these requests.

#pragma once

#include "covey/actors/admin/change_sets.hpp"
#include "covey/actors/admin/deferred_actions.hpp"
#include "covey/actors/admin/erasure_driver.hpp"
#include "covey/actors/admin/event_recorder.hpp"
#include "covey/actors/admin/member_planner.hpp"
#include "covey/actors/admin/partition_waiters.hpp"
#include "covey/actors/admin/status_report.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace covey {

struct admin_config {
  /// Status requests in flight. Further ones fail with `overloaded`.
  uint32_t max_statuses = 256;
  // Reported in the status.
  std::string durability = "fsync";
  std::string version;
  uint64_t result_retention_s = 0;
  /// Outlives the actor. May be null.
  storage::erasure_control* erasure = nullptr;
  /// Both may be empty.
  settings_check check_settings;
  std::function<void(wire::StatusReply&)> list_settings;
  core::replacement_pace_config replacements;
  planted_bug planted = planted_bug::none;
};

class admin_state {
public:
  explicit admin_state(admin_actor::pointer self) : self_(self) {}

  admin_actor::behavior_type start(const admin_config& config,
                                   const node_context_ptr& node,
                                   const flusher_actor& flusher,
                                   const epoch_keeper_actor& keeper);

  static inline constexpr const char* name = "admin";

private:
  template <class Reply>
  using promise = caf::typed_response_promise<Reply>;

  struct status_waiter {
    wire::StatusRequest request;
    promise<wire::StatusReply> to;
    caller_ptr by;
  };

  cluster_snapshot cluster() const;
  uint64_t now_ms() const;
  void adopt(view_ptr next);
  /// Returns `serve()` if the sender may make the request, or else an error.
  template <class Reply, class Request, class Serve>
  caf::result<Reply> if_permitted(const Request& in, Serve serve);
  /// Passes an empty list if the engine does not respond in time.
  void read_engine(const std::function<void(const statistic_list&)>& done);

  /// Concurrent requests share one reading of the engine's statistics.
  promise<wire::StatusReply> status(const wire::StatusRequest& in,
                                    const traffic_source_actor& gateway);
  promise<wire::StatusReply> record_backup(uint64_t id, backup_update update);
  promise<wire::StatusReply> top(const wire::StatusRequest& in);
  void finish_statuses(const statistic_list& engine,
                       const traffic_source_actor& gateway);
  void reply_with_clients(wire::StatusReply reply,
                          const std::vector<client_summary>& clients,
                          promise<wire::StatusReply> to);

  /// Delays `serve` until `is_ready`, but for at most a part of the deadline.
  void once_ready(const std::function<bool()>& is_ready,
                  const change_terms& terms, std::function<void()> serve);
  promise<wire::KeyspaceReply> change_keyspace(const wire::KeyspaceRequest& in,
                                               const change_terms& terms);
  void propose_keyspace_change(const wire::KeyspaceRequest& in,
                               const change_terms& terms,
                               const promise<wire::KeyspaceReply>& to);
  promise<wire::MemberReply> change_members(const wire::MemberRequest& in,
                                            const change_terms& terms);
  promise<wire::MemberReply> finish_upgrade(const wire::MemberRequest& in,
                                            const change_terms& terms);
  promise<wire::UserReply> change_users(const wire::UserRequest& in,
                                        const change_terms& terms);
  void apply_change_set(const wire::UserRequest& in, const change_terms& terms,
                        const partition_waiters::callback& done);
  /// Logs the outcome with the name of the sender.
  void propose(change_plan plan, bool dry_run, const change_terms& terms,
               const std::function<void(const epoch_outcome&)>& done);
  /// Waits until all live members have adopted the reply's epoch, and keeps
  /// `connection` until the client has had time to read the reply. It also
  /// waits until the cutoff `emptied_us` endangers no later write.
  template <class Reply>
  void reply_once_adopted(Reply reply, promise<Reply> to,
                          std::shared_ptr<void> connection = nullptr,
                          uint64_t emptied_us = 0);

  promise<wire::RepairReply> repair(const wire::RepairRequest& in);

  admin_actor::pointer self_;
  admin_config config_;
  node_context_ptr node_;
  flusher_actor flusher_;
  epoch_keeper_actor keeper_;
  /// Null until the anti-entropy actor has started.
  anti_entropy_actor repairs_;
  /// Null until the surveyor has started.
  surveyor_actor surveyor_;
  view_ptr view_;
  liveness_ptr liveness_ = std::make_shared<core::liveness_view>();
  member_planner members_;
  event_recorder events_;
  erasure_driver erasure_;
  uint64_t started_us_ = 0;
  std::vector<status_waiter> awaiting_engine_;
  deferred_actions deferred_;
  partition_waiters awaiting_partitions_;
  size_t statuses_in_flight_ = 0;
  /// Of the request that `if_permitted` is serving.
  caller_ptr sender_;
  /// Only the first request of a repair is logged.
  uint64_t last_repair_run_ = 0;
  /// Refused requests beyond this rate are only counted.
  core::login_limiter refusal_lines_{30, 1'000};
};

/// Spawn with `sys.spawn(administrator, config, node, flusher, keeper)`. It
/// runs on the event loop, so the network cannot fill its mailbox faster than
/// it works.
admin_actor::behavior_type
administrator(loop_pointer<admin_actor, admin_state> self,
              const admin_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const epoch_keeper_actor& keeper);

} // namespace covey
