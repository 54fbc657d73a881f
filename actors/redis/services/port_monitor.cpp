#include "covey/actors/redis/services/port_monitor.hpp"

#include "covey/actors/redis/base/redis_request.hpp"

namespace covey::redis {

void summarize_command(const core::command_spec& spec,
                       const std::vector<std::string>& line, std::string& out) {
  // These commands may carry a password.
  if (spec.has(flag::no_auth | flag::has_password) && line.size() > 1)
    core::slow_log::summarize({line.front(), "(redacted)"}, out);
  else
    core::slow_log::summarize(line, out);
}

core::port_statistics::command_counters&
port_monitor::counters_of(const core::command_spec& spec) {
  auto index = static_cast<size_t>(&spec - first_row_);
  if (index >= counters_.size())
    counters_.resize(index + 1);
  auto*& result = counters_[index];
  if (result == nullptr)
    result = &statistics.of(spec.name);
  return *result;
}

void port_monitor::end(const monitored_command& x, const redis_client& client,
                       const core::reply& result, uint64_t now_us) {
  if (result.is_error())
    statistics.count_error(result.text);
  if (x.spec.has(flag::hidden))
    return;
  auto& counters = counters_of(x.spec);
  if (x.is_rejected) {
    ++counters.rejected;
    return;
  }
  ++counters.calls;
  counters.failed += result.is_error() ? 1 : 0;
  counters.duration_us += x.execution_us;
  if (!slow_commands.is_slow(x.execution_us))
    return;
  auto& entry = entry_buffer_;
  entry.date_ms = host_.date_ms();
  entry.duration_us = x.execution_us;
  if (x.summary.empty())
    summarize_command(x.spec, x.line, entry.summary);
  else
    entry.summary = x.summary;
  entry.client_address = client.address;
  entry.client_name.assign(client.name, 0, core::slow_log::max_logged_bytes);
  entry.keyspace = x.spec.has(flag::db_option)
                     ? core::all_keyspaces
                     : std::string_view{host_.keyspace_name_of(x.database)};
  entry.ended_us = now_us;
  slow_commands.add(entry);
}

void port_monitor::collect_slow_commands(
  const std::function<void(core::slow_log&)>& change,
  std::function<void(core::slow_log&)> done) {
  host_.workers().gather<core::slow_log>(
    [change](port_monitor& there) {
      auto& log = there.slow_commands;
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
