#include "covey/actors/redis/session/command_outcomes.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"

namespace covey::redis {

namespace {

/// The port sees only the reply, so an empty one counts as a miss.
void count_lookups(const core::command_spec& spec, const core::reply& result,
                   core::port_statistics& out) {
  using kind = core::reply::kind;
  // As with MGET, the reply has one item for each key.
  if (!result.items.empty() && spec.keys.last == -1
      && spec.has(flag::array_reply) && spec.has(flag::returns_reads)) {
    for (const auto& x : result.items)
      count_lookups(spec, x, out);
    return;
  }
  auto is_hit = result.what == kind::bulk || result.number != 0
                || !result.items.empty() || !result.text.empty();
  ++(is_hit ? out.hits : out.misses);
}

} // namespace

void command_outcomes::end_command(const counted_command& x,
                                   const core::reply& result,
                                   uint64_t duration_us) {
  ended_request ended{
    verb_of(*x.spec), result.code(), {}, !x.spec->has(flag::blocking)};
  ended.duration_us = duration_us;
  if (ended.verb == client_verb::get && !result.is_error())
    count_lookups(*x.spec, result, monitor_.statistics);
  if (x.is_dropped) {
    ended.code = errc::unavailable;
    ended.reflects_load = false;
  }
  if (result.is_error() && x.audit) {
    ended.audit = x.audit.get();
    ended.maybe_written = may_have_applied(result);
  }
  if (ended.verb || ended.audit != nullptr)
    host_.end_request(x.database, ended);
}

void command_outcomes::report_lost_messages(const started_command& x,
                                            const core::reply& error) {
  auto may_publish = [this](const counted_command& y, bool is_queued) {
    return (y.spec->has(flag::script)
            || (is_queued && y.spec->has(flag::publishes)))
           && has_leaders(host_, host_.keyspace_id_of(y.database));
  };
  auto has_messages = may_publish(x, false);
  for (size_t i = 0; x.transaction && i < x.transaction->size(); ++i)
    has_messages = has_messages || may_publish((*x.transaction)[i], true);
  if (has_messages && error.as_failure().maybe_written)
    bus_.report_unknown_outcome();
}

void command_outcomes::count(const started_command& x,
                             const core::reply& result, uint64_t now_us) {
  if (x.is_queued && !result.is_error())
    return;
  // The time of a blocking command is mostly spent waiting for other clients.
  auto duration_us = x.spec->has(flag::blocking) ? 0 : now_us - x.started_us;
  end_command(x, result, duration_us);
  if (result.is_error())
    report_lost_messages(x, result);
  // Nil means that a watched key has changed, and nothing has run.
  if (!x.transaction || result.what == core::reply::kind::nil)
    return;
  auto& statistics = monitor_.statistics;
  for (size_t i = 0; i < x.transaction->size(); ++i) {
    const auto& command = (*x.transaction)[i];
    const auto& own = result.is_error() ? result : result.items.at(i);
    end_command(command, own, duration_us);
    if (own.is_error() && !result.is_error())
      statistics.count_error(own.text);
    if (command.spec->has(flag::hidden))
      continue;
    auto& counters = monitor_.counters_of(*command.spec);
    ++counters.calls;
    counters.failed += own.is_error() ? 1 : 0;
  }
}

} // namespace covey::redis
