// What one worker of a Redis port records for INFO, SLOWLOG and MONITOR.

#pragma once

#include "covey/actors/redis/commands/key_counts.hpp"
#include "covey/actors/redis/services/command_feed.hpp"
#include "covey/actors/redis/session/command_runner.hpp"
#include "covey/core/redis/command_spec.hpp"
#include "covey/core/redis/port_statistics.hpp"
#include "covey/core/redis/slow_log.hpp"
#include "covey/messages/survey.hpp"

#include <functional>

namespace covey::redis {

struct running_command;

/// The version whose commands these are: clients refuse older ones.
inline constexpr const char* redis_version = "7.2.11";

/// As `core::slow_log::summarize`, without passwords.
void summarize_command(const core::command_spec& spec,
                       const std::vector<std::string>& line, std::string& out);

class port_monitor {
public:
  explicit port_monitor(redis_host& host)
    : commands(host), keys(host, false), own_keys(host, true), host_(host) {}

  /// Not for a command that was queued. As in Redis, the statistics and the
  /// slow log have the execution time, without any waiting.
  void end(const running_command& command, const redis_client& client,
           const core::reply& result, uint64_t execution_us, uint64_t now_us);
  /// `spec` is a row of `redis_commands`.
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

  command_feed commands;
  /// Only `reset_statistics` may replace it.
  core::port_statistics statistics;
  /// Those that the first worker has not collected yet.
  core::slow_log slow_commands;
  // Only the first worker uses these three.
  core::slow_log node_slow_commands;
  key_counts keys;
  /// For the cluster port.
  key_counts own_keys;

private:
  redis_host& host_;
  /// By row; they point into `statistics`. Null until a command's first use.
  std::vector<core::port_statistics::command_counters*> counters_;
  const core::command_spec* first_row_ = redis_commands().rows().data();
  core::slow_log::entry entry_buffer_;
  int64_t configured_threshold_us_ = slow_commands.threshold_us;
};

} // namespace covey::redis
