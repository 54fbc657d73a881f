// Shows the commands that start to the audit log, monitors and tracking.

#pragma once

#include "covey/actors/redis/services/port_access.hpp"
#include "covey/actors/redis/session/command_outcomes.hpp"
#include "covey/actors/redis/session/connection_state.hpp"

namespace covey::redis {

/// Each worker has one.
class command_observers {
public:
  command_observers(redis_host& host, const port_access& access,
                    command_feed& feed, client_tracking& tracking)
    : host_(host), access_(access), feed_(feed), tracking_(tracking) {}

  /// Sets `out` for a command that has its turn, but may yet be refused.
  void note_start(const connection_state& connection,
                  const core::command_spec& spec, started_command& out) const;
  /// The gate has admitted the command, whose reply has that number.
  void note_admission(const connection_state& connection,
                      const redis_request& request, const started_command& x,
                      uint64_t number) {
    if (host_.shared().monitors.load(std::memory_order_relaxed) > 0)
      feed_.record(connection.client, request, x.database);
    if (!tracking_.empty() && !x.is_rejected && !x.is_queued)
      tracking_.note_command(connection.client, request,
                             connection.multi.requests(), number);
  }
  /// Logs a valid command that runs now, if it is administrative.
  void audit(const redis_client& client, const redis_request& request,
             started_command& out) const {
    out.audit = access_.audit(client, request, client.database);
  }

private:
  std::shared_ptr<const std::vector<counted_command>>
  queued_commands(const connection_state& connection) const;

  redis_host& host_;
  const port_access& access_;
  command_feed& feed_;
  client_tracking& tracking_;
};

} // namespace covey::redis
