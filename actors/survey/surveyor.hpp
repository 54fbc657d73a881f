// The surveyor: collects a report from every member for the console,
// `covey top` and the balancer, when they ask
// (docs/internals/design/console.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/survey/backup_register.hpp"
#include "covey/actors/survey/load_recorder.hpp"
#include "covey/actors/survey/peer_surveyors.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace covey {

struct surveyor_collaborators {
  gateway_actor gateway;
  row_keeper_actor rows;
  /// Null without a Redis port.
  slow_log_actor slow_log;
};

class surveyor_state {
public:
  explicit surveyor_state(surveyor_actor::pointer self)
    : self_(self), peers_{self, {}} {}

  surveyor_actor::behavior_type start(const node_context_ptr& node,
                                      const surveyor_collaborators& with);

  static inline constexpr const char* name = "surveyor";

private:
  /// A survey in flight.
  struct round {
    uint64_t id = 0;
    uint64_t deadline_ms = 0;
    std::set<core::member_index> awaited;
    cluster_survey found;
    std::vector<caf::typed_response_promise<survey_ptr>> readers;
  };

  uint64_t now_ms() const;
  std::string id_of(core::member_index m) const;
  /// Readers share the round in flight, or the result of a recent one.
  caf::result<survey_ptr> survey();
  void begin_round();
  /// Ends the round if all members have responded or the time is up.
  void finish_if_due();
  void take(const gossip_frame& in);

  /// Responds to the request `id` of a member, which may be this node.
  void report_to(core::member_index m, uint64_t id);
  void read_slow_log(wire::StatusReply status);
  void send_reports();

  surveyor_actor::pointer self_;
  node_context_ptr node_;
  surveyor_collaborators with_;
  peer_surveyors peers_;
  std::optional<backup_register> backups_;
  load_recorder load_;
  std::optional<round> round_;
  survey_ptr last_survey_;
  uint64_t last_survey_expiry_ms_ = 0;
  /// The newest request of each member that waits for this node's report.
  std::map<core::member_index, uint64_t> requests_;
  wire::StatusReply own_status_;
  wire::MemberReport own_report_;
  uint64_t own_report_expiry_ms_ = 0;
};

/// Spawn with `sys.spawn(surveyor, node, collaborators)`.
surveyor_actor::behavior_type
surveyor(surveyor_actor::stateful_pointer<surveyor_state> self,
         const node_context_ptr& node, const surveyor_collaborators& with);

} // namespace covey
