#include "covey/actors/redis/port_monitor.hpp"

namespace covey::redis {

command_trace port_monitor::begin(const core::command_spec& spec,
                                  const std::vector<std::string>& line,
                                  size_t database) const {
  // These commands may carry a password.
  auto redacts = (spec.has(core::command_flag::no_auth) || spec.name == "acl")
                 && line.size() > 1;
  return {&spec, host_.now_us(),
          redacts ? core::slow_log::summarize({line.front(), "(redacted)"})
                  : core::slow_log::summarize(line),
          spec.has(core::command_flag::db_option)
            ? core::all_keyspaces
            : std::string_view{host_.databases()[database]}};
}

void port_monitor::end(command_trace trace, const redis_client& client,
                       const core::reply& result) {
  if (result.is_error())
    statistics.count_error(result.text);
  if (trace.spec == nullptr || trace.spec->has(core::command_flag::hidden))
    return;
  if (trace.is_queued && !result.is_error())
    return;
  auto& counters = statistics.of(trace.spec->name);
  if (trace.is_rejected) {
    ++counters.rejected;
    return;
  }
  ++counters.calls;
  counters.failed += result.is_error() ? 1 : 0;
  // The time of a blocking command is mostly spent waiting for other clients.
  if (trace.spec->has(core::command_flag::blocking))
    return;
  auto duration_us = host_.now_us() - trace.started_us;
  counters.duration_us += duration_us;
  if (slow_commands.is_slow(duration_us))
    slow_commands.add({host_.date_ms(), duration_us, std::move(trace.summary),
                       client.address, client.name, std::string{trace.keyspace},
                       trace.started_us + duration_us});
}

} // namespace covey::redis
