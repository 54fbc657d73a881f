#include "covey/actors/redis/command_outcomes.hpp"

#include "covey/actors/redis/port_monitor.hpp"
#include "covey/core/linearizable/rows/database.hpp"

#include <array>
#include <string_view>
#include <utility>

namespace covey::redis {

namespace {

void count_in_metrics(redis_host& host, const counted_command& x,
                      const core::reply& result, uint64_t duration_us) {
  if (auto verb = verb_of(*x.spec))
    host.count_command(x.database, *verb, cause_of(result), duration_us);
}

} // namespace

std::optional<client_verb> verb_of(const core::command_spec& spec) {
  if (spec.writes)
    return client_verb::put;
  if (spec.has(flag::scan))
    return client_verb::scan;
  return spec.keys.first != 0 ? std::optional{client_verb::get} : std::nullopt;
}

errc cause_of(const core::reply& x) {
  if (!x.is_error())
    return errc::none;
  if (x.number != 0)
    return static_cast<errc>(x.number);
  if (core::is_over_quota_text(x.text))
    return errc::over_quota;
  // The errors of a partition's leader, and those of the port itself.
  static constexpr std::array<std::pair<std::string_view, errc>, 5> causes{
    {{"MISCONF ", errc::disk_full},
     {"OOM ", errc::overloaded},
     {"READONLY ", errc::read_only},
     {"NOPERM ", errc::permission_denied},
     {"UNKNOWN ", errc::timed_out}}};
  for (const auto& [prefix, cause] : causes)
    if (x.text.rfind(prefix, 0) == 0)
      return cause;
  return x.text.find(core::damaged_rows_text) != std::string::npos
           ? errc::storage_failed
           : errc::bad_message;
}

void count_outcome(redis_host& host, const started_command& x,
                   const core::reply& result) {
  if (x.is_queued && !result.is_error())
    return;
  // The time of a blocking command is mostly spent waiting for other clients.
  auto duration_us
    = x.spec->has(flag::blocking) ? 0 : host.now_us() - x.started_us;
  count_in_metrics(host, x, result, duration_us);
  // Nil means that a watched key has changed, and nothing has run.
  if (!x.transaction || result.what == core::reply::kind::nil)
    return;
  auto& statistics = host.monitor().statistics;
  for (size_t i = 0; i < x.transaction->size(); ++i) {
    const auto& command = (*x.transaction)[i];
    const auto& own = result.is_error() ? result : result.items.at(i);
    count_in_metrics(host, command, own, duration_us);
    if (own.is_error() && !result.is_error())
      statistics.count_error(own.text);
    if (command.spec->has(flag::hidden))
      continue;
    auto& counters = statistics.of(command.spec->name);
    ++counters.calls;
    counters.failed += own.is_error() ? 1 : 0;
  }
}

} // namespace covey::redis
