// The ticker: the only periodic timer of a node.

#pragma once

#include "covey/messages/handles.hpp"

#include <caf/timespan.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace covey {

struct ticker_config {
  caf::timespan period = std::chrono::milliseconds{50};
  /// Actors that need a tick only if their function says so. It is given the
  /// time in milliseconds on the actor system's clock.
  std::map<caf::actor_id, std::function<bool(uint64_t)>> needs_tick;
};

/// Sends `tick` to all of `woken` once a period, but to nobody who has not
/// handled the last one: whoever is late must not find a heap of them.
ticker_actor::behavior_type ticker(ticker_actor::pointer self,
                                   const ticker_config& config,
                                   const std::vector<ticked_actor>& woken);

} // namespace covey
