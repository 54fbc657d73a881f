#include "covey/messages/status/trigger_reports.hpp"

#include <algorithm>
#include <tuple>

namespace covey {

namespace {

auto trigger_key(const wire::TriggerStatus& x) {
  return std::tie(x.keyspace(), x.table(), x.name());
}

template <class Reports>
auto trigger_position(Reports& all, const wire::TriggerStatus& x) {
  return std::find_if(all.begin(), all.end(), [&x](const auto& y) {
    return trigger_key(x) == trigger_key(y);
  });
}

} // namespace

const wire::TriggerStatus* find_trigger(const trigger_reports& all,
                                        const wire::TriggerStatus& x) {
  auto i = trigger_position(all, x);
  return i != all.end() ? &*i : nullptr;
}

bool has_room_for_trigger(const trigger_reports& all,
                          const wire::TriggerStatus& x) {
  auto of_keyspace = 0;
  auto of_table = 0;
  for (const auto& y : all)
    if (!y.removed() && y.keyspace() == x.keyspace()
        && trigger_key(x) != trigger_key(y)) {
      ++of_keyspace;
      of_table += y.table() == x.table() ? 1 : 0;
    }
  return of_keyspace < max_triggers && of_table < max_table_triggers;
}

trigger_reports merge_triggers(const trigger_reports& news,
                               trigger_reports& all) {
  trigger_reports result;
  for (const auto& x : news) {
    auto i = trigger_position(all, x);
    if (i != all.end() && i->version() >= x.version())
      continue;
    *(i != all.end() ? &*i : all.Add()) = x;
    if (all.size() > max_triggers)
      all.erase(std::min_element(
        all.begin(), all.end(), [](const auto& a, const auto& b) {
          return std::pair{!a.removed(), a.version()}
                 < std::pair{!b.removed(), b.version()};
        }));
    // A report that was forgotten at once would travel for ever.
    if (find_trigger(all, x) != nullptr)
      *result.Add() = x;
  }
  return result;
}

wire::TriggerStatus trigger_at(wire::TriggerStatus x, uint64_t now_ms) {
  auto age_ms = now_ms - std::min(now_ms, x.reported_ms());
  if (age_ms > max_trigger_silence_ms) {
    x.set_silent(true);
    x.set_lag_ms(x.lag_ms() + age_ms);
  }
  return x;
}

std::string trigger_trouble(const wire::TriggerStatus& x) {
  auto subject = "trigger " + x.name() + " of table " + x.table();
  auto cause = x.problem().empty() ? "" : ": " + x.problem();
  if (x.silent())
    return subject + " is not running" + cause;
  if (x.lag_ms() > max_trigger_lag_ms)
    return subject + " is " + std::to_string(x.lag_ms() / 1000) + " s behind"
           + cause;
  return cause.empty() ? "" : subject + " reports an error" + cause;
}

} // namespace covey
