// Collects the hot keys and the clients of all workers for the admin actor.

#pragma once

#include "covey/actors/node/worker_state.hpp"
#include "covey/core/flow/hot_key_merger.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <vector>

namespace covey {

class traffic_survey {
public:
  using handler = std::function<void(const traffic_report&)>;

  explicit traffic_survey(admin_actor::pointer self) : self_(self) {}

  void adopt(const worker_actors& gateways);
  /// Calls `done` within a second, without the hot keys of gateways that have
  /// not responded. `origin` lists the clients: all gateways share one list.
  void ask(const traffic_source_actor& origin, bool with_clients, handler done);
  /// Keeps the weights of the workers current. Sends nothing on an idle node.
  void tick(const worker_state& worker, uint64_t now_ms);

private:
  admin_actor::pointer self_;
  /// By worker. Empty until all have started.
  std::vector<traffic_source_actor> gateways_;
  core::hot_key_merger merger_;
  uint64_t next_survey_ms_ = 0;
  uint64_t surveyed_operations_ = 0;
};

} // namespace covey
