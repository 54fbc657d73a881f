#include "covey/actors/redis/port_monitor.hpp"

#include "covey/actors/redis/port_workers.hpp"
#include "covey/actors/redis/redis_commands.hpp"

namespace covey::redis {

void port_monitor::begin(command_trace& trace, const redis_request& request,
                         size_t database) {
  const auto& [line, spec] = request;
  // These commands may carry a password.
  if (spec->has(flag::no_auth | flag::has_password) && line.size() > 1)
    core::slow_log::summarize({line.front(), "(redacted)"}, summary_buffer_);
  else
    core::slow_log::summarize(line, summary_buffer_);
  trace.spec = spec;
  trace.started_us = host_.now_us();
  trace.summary.assign(summary_buffer_);
  trace.keyspace = spec->has(flag::db_option)
                     ? core::all_keyspaces
                     : std::string_view{host_.databases()[database]};
}

void port_monitor::end(const command_trace& trace, const redis_client& client,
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
  if (!slow_commands.is_slow(duration_us))
    return;
  auto& entry = entry_buffer_;
  entry.date_ms = host_.date_ms();
  entry.duration_us = duration_us;
  entry.summary = trace.summary.view();
  entry.client_address = client.address;
  entry.client_name.assign(client.name, 0, core::slow_log::max_logged_bytes);
  entry.keyspace = trace.keyspace;
  entry.ended_us = trace.started_us + duration_us;
  slow_commands.add(entry);
}

void port_monitor::collect_slow_commands(
  const std::function<void(core::slow_log&)>& change,
  std::function<void(core::slow_log&)> done) {
  host_.workers().gather<core::slow_log>(
    [change](redis_host& worker) {
      auto& log = worker.monitor().slow_commands;
      if (change)
        change(log);
      return log.take();
    },
    [this, done = std::move(done)](std::vector<core::slow_log> parts) {
      node_slow_commands.merge(std::move(parts));
      done(node_slow_commands);
    });
}

void port_monitor::list_slow_commands(
  size_t count, std::function<void(slow_command_list)> done) {
  auto list = [count, done = std::move(done)](const core::slow_log& log) {
    slow_command_list result;
    for (const auto& x : log.entries()) {
      if (result.commands.size() == count)
        break;
      auto& command = result.commands.emplace_back();
      command.set_date_us(x.date_ms * 1'000);
      command.set_duration_us(x.duration_us);
      for (auto& argument : core::slow_log::line_of(x))
        command.add_arguments(std::move(argument));
      command.set_client_address(x.client_address);
      command.set_client_name(x.client_name);
      command.set_keyspace(x.keyspace);
    }
    done(std::move(result));
  };
  collect_slow_commands(nullptr, std::move(list));
}

} // namespace covey::redis
