// What a member's state is called, for people and programs.

#pragma once

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

inline const char* health_of(const wire::MemberStatus& m) {
  switch (static_cast<core::health>(m.health())) {
    case core::health::suspect:
      return "suspect";
    case core::health::down:
      return "down";
    default:
      return "up";
  }
}

/// "disk", "network" or "cpu" if the member is sick, and otherwise nothing.
inline std::string sickness_of(const wire::MemberStatus& m) {
  auto cause = core::sickness_of(m.sickness());
  return cause == core::sickness::cpu ? "cpu" : core::resource_of(cause);
}

/// What the epoch says of it.
inline const char* membership_of(const wire::MemberStatus& m) {
  switch (static_cast<core::member_state>(m.state())) {
    case core::member_state::joining:
      return "joining";
    case core::member_state::leaving:
      return "leaving";
    default:
      return "member";
  }
}

} // namespace covey
