// What one worker of a Redis port records for INFO and SLOWLOG.

#pragma once

#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/command_table.hpp"
#include "covey/core/redis/port_statistics.hpp"
#include "covey/core/redis/slow_log.hpp"
#include "covey/messages/survey.hpp"

#include <functional>

namespace covey::redis {

/// As `core::slow_log::summarize`, without passwords.
void summarize_command(const core::command_spec& spec,
                       const std::vector<std::string>& line, std::string& out);

/// A command that has ended, and was not just queued.
struct monitored_command {
  const core::command_spec& spec;
  size_t database = 0;
  /// It was refused before it ran.
  bool is_rejected = false;
  /// The command line, unless `summary` stands for it.
  const std::vector<std::string>& line;
  const std::string& summary;
  /// As in Redis, this does not include any waiting.
  uint64_t execution_us = 0;
};

class port_monitor {
public:
  port_monitor(redis_host& host, const core::command_table& commands)
    : host_(host), first_row_(commands.rows().data()) {}

  void end(const monitored_command& x, const redis_client& client,
           const core::reply& result, uint64_t now_us);
  /// `spec` is a row of the table.
  core::port_statistics::command_counters&
  counters_of(const core::command_spec& spec);
  void reset_statistics() {
    counters_.clear();
    statistics = {};
  }

  /// Passes on the node's setting if it has changed, so that CONFIG SET lasts
  /// until then.
  void follow_threshold(int64_t configured_us) {
    if (configured_us != configured_threshold_us_)
      slow_commands.threshold_us = node_slow_commands.threshold_us
        = configured_threshold_us_ = configured_us;
  }

  /// On the first worker: moves the new slow commands of all workers to the
  /// node's log, and passes that to `done`. `change`, if any, is applied to
  /// each worker's own log.
  void collect_slow_commands(const std::function<void(core::slow_log&)>& change,
                             std::function<void(core::slow_log&)> done);
  /// On the first worker: passes the node's newest slow commands to `done`.
  void list_slow_commands(size_t count,
                          std::function<void(slow_command_list)> done);

  /// Only `reset_statistics` may replace it.
  core::port_statistics statistics;
  /// Those that the first worker has not collected yet.
  core::slow_log slow_commands;
  /// Only the first worker uses it.
  core::slow_log node_slow_commands;

private:
  redis_host& host_;
  /// By row; they point into `statistics`. Null until a command's first use.
  std::vector<core::port_statistics::command_counters*> counters_;
  const core::command_spec* first_row_;
  core::slow_log::entry entry_buffer_;
  int64_t configured_threshold_us_ = slow_commands.threshold_us;
};

} // namespace covey::redis
