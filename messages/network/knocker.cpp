#include "covey/messages/network/knocker.hpp"

#include "covey/messages/network/connect_attempt.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <map>

namespace covey::network {

namespace {

struct knocker_state {
  struct probe {
    connect_attempt attempt;
    caf::response_promise promise;
  };

  /// At most one for each link, which waits for its response.
  std::map<uint64_t, probe> probes;
  uint64_t last_id = 0;
  static inline constexpr const char* name = "knocker";
};

caf::behavior knocker(caf::stateful_actor<knocker_state>* self,
                      std::chrono::milliseconds timeout) {
  return {
    [self, timeout](knock_atom, const std::string& host, uint16_t port) {
      auto id = ++self->state.last_id;
      auto& probe = self->state.probes[id];
      probe.promise = self->make_response_promise();
      probe.attempt = start_connect({id, host, port, timeout}, self->address());
      return probe.promise;
    },
    [self](const connect_result& result) {
      if (auto probe = self->state.probes.extract(result.id))
        probe.mapped().promise.deliver(result.refused);
    },
  };
}

} // namespace

knocker_actor spawn_knocker(caf::actor_system& sys,
                            std::chrono::milliseconds patience) {
  return caf::actor_cast<knocker_actor>(sys.spawn(knocker, patience));
}

} // namespace covey::network
