// Round trips to data centres: measured by greeting a node of each.

#include "covey/client/router/router.hpp"

#include <map>
#include <set>

namespace covey::client {

void router_state::measure() {
  if (config_.failover != failover_policy::nearest || now() < measure_at_)
    return;
  measure_at_ = now() + config_.measure_every;
  std::map<std::string, node_session*> asked;
  for (const auto& s : sessions_) {
    if (!s->data_centre)
      continue;
    auto& best = asked[*s->data_centre];
    auto rested = s->now == phase::resting && now() >= s->rest_until;
    if (s->usable() || s->connecting()
        || (rested && (best == nullptr || best->now == phase::resting)))
      best = s.get();
  }
  for (auto& [centre, s] : asked) {
    if (s == nullptr || s->connecting() || s->renewing)
      continue;
    if (s->now == phase::resting) {
      dial(*s);
    } else {
      s->renewing = true;
      say_hello(*s);
    }
  }
}

void router_state::choose_nearest() {
  if (config_.failover != failover_policy::nearest)
    return;
  std::set<std::string> reachable;
  for (const auto& s : sessions_)
    if (s->usable() && s->data_centre)
      reachable.insert(*s->data_centre);
  distances_.choose(reachable);
}

} // namespace covey::client
