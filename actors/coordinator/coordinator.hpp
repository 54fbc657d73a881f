// The coordinator actor: the request table, deadlines and dispatch to paths.

#pragma once

#include "covey/actors/coordinator/forward_path.hpp"
#include "covey/actors/coordinator/read_path.hpp"
#include "covey/actors/coordinator/scan_path.hpp"
#include "covey/actors/coordinator/update_path.hpp"
#include "covey/actors/coordinator/write_path.hpp"
#include "covey/actors/node/waiting_room.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <optional>
#include <vector>

namespace covey {

class coordinator_state {
public:
  coordinator_state(coordinator_actor::pointer self,
                    const coordinator_config& config,
                    const node_context_ptr& node,
                    const std::vector<replica_actor>& replicas);

  coordinator_actor::behavior_type make_behavior();

private:
  /// Reads the clock, runs `work`, and flushes once the mailbox is empty.
  template <class Work>
  void handle(Work work);
  void admit(const client_asker_actor& from, client_op& op);
  /// Plans `op` under the newest view and starts it on its path.
  next_step begin(pending_request& r, client_op& op);
  /// Carries out `step`. The request may be gone afterwards.
  void advance(pending_request& r, next_step step);
  void on_response(core::member_index from, replica_answer& a);
  next_step dispatch(pending_request& r, const ticket& sent, replica_answer& a);
  void tick();
  next_step tick_request(pending_request& r);
  next_step expire(pending_request& r);
  next_step replan(pending_request& r);
  void adopt(view_ptr next);
  void release_unused_views();
  void resume_waiting(std::optional<core::member_index> connected);
  /// Fails the operations sent to `m`, in case its link has crashed.
  void on_disconnect(core::member_index m);
  /// Passes another coordinator's writes to replicas in this data centre.
  void relay(replica_ops& ops);
  void flush();

  coordinator_actor::pointer self_;
  path_context cx_;
  request_table<pending_request> requests_;
  update_path updates_{cx_};
  write_path writes_{cx_, updates_};
  forward_path forwards_{cx_};
  read_path reads_{cx_, requests_, updates_};
  scan_path scans_{cx_, requests_};
  /// Views that requests in flight still refer to.
  std::vector<view_ptr> old_views_;
  /// Operations from epochs that this node does not know yet.
  waiting_room<client_asker_actor, client_op> early_;
  std::vector<ticket> awaiting_replicas_;
  bool flush_scheduled_ = false;
  bool hedge_scheduled_ = false;
};

/// CAF 0.17 constructs the state of an actor without arguments.
struct coordinator_holder {
  std::optional<coordinator_state> value;

  static inline constexpr const char* name = "coordinator";
};

/// Spawn with `sys.spawn(coordinator, config, node, replicas)`; links announce
/// themselves with `peer_up`.
coordinator_actor::behavior_type
coordinator(loop_pointer<coordinator_actor, coordinator_holder> self,
            const coordinator_config& config, const node_context_ptr& node,
            const std::vector<replica_actor>& replicas);

} // namespace covey
