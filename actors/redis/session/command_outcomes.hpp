// Counts each Redis command once, with its outcome.

#pragma once

#include "covey/actors/redis/services/bus_router.hpp"
#include "covey/actors/redis/services/port_monitor.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace covey::redis {

struct counted_command {
  const core::command_spec* spec = nullptr;
  size_t database = 0;
  /// Logged at the start, and again if the command fails.
  std::shared_ptr<const audit_entry> audit{};
  /// The node has no majority, and closes the connection instead of replying.
  bool is_dropped = false;
};

/// What counting needs to know from the start of a command.
struct started_command : counted_command {
  uint64_t started_us = 0;
  /// It is being added to a transaction. Unless that fails, it counts at EXEC.
  bool is_queued = false;
  /// It was refused before it ran.
  bool is_rejected = false;
  /// Of EXEC: the commands that it runs.
  std::shared_ptr<const std::vector<counted_command>> transaction{};
};

/// Nothing for a command that accesses no data, such as PING.
inline std::optional<client_verb> verb_of(const core::command_spec& spec) {
  if (spec.writes)
    return client_verb::put;
  if (spec.has(flag::scan))
    return client_verb::scan;
  return spec.keys.first != 0 ? std::optional{client_verb::get} : std::nullopt;
}

/// Each worker has one.
class command_outcomes {
public:
  command_outcomes(redis_host& host, port_monitor& monitor, bus_router& bus)
    : host_(host), monitor_(monitor), bus_(bus) {}

  /// Ends the request of a command, and those of its transaction. The latter
  /// are added to the statistics of INFO, too.
  void count(const started_command& x, const core::reply& result,
             uint64_t now_us);

private:
  void end_command(const counted_command& x, const core::reply& result,
                   uint64_t duration_us);
  /// The messages of a script or block return with its result, so they are lost
  /// if it commits although the port has given up.
  void report_lost_messages(const started_command& x, const core::reply& error);

  redis_host& host_;
  port_monitor& monitor_;
  bus_router& bus_;
};

} // namespace covey::redis
