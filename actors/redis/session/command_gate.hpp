// Decides whether a connection may run a command now.

#pragma once

#include "covey/actors/ports/rate_pause.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/port_access.hpp"
#include "covey/actors/redis/services/slot_redirects.hpp"
#include "covey/actors/redis/session/command_runner.hpp"

namespace covey::redis {

/// Each worker has one.
class command_gate {
public:
  command_gate(redis_host& host, const port_access& access,
               const failover_watch& failover, slot_redirects& redirects,
               const client_roles& roles, const command_runner& runner)
    : host_(host), access_(access), failover_(failover), redirects_(redirects),
      roles_(roles), runner_(runner) {}

  /// The reply to a command that the connection cannot run as usual. It counts
  /// the command against its rate quota, which may begin the `pause`.
  std::optional<core::reply> intercept(connection_state& connection,
                                       const redis_request& request,
                                       bool is_valid, rate_pause& pause);

private:
  redis_host& host_;
  const port_access& access_;
  const failover_watch& failover_;
  slot_redirects& redirects_;
  const client_roles& roles_;
  const command_runner& runner_;
};

} // namespace covey::redis
