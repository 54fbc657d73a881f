#include "covey/runtime/dynamodb/trigger_inbox.hpp"

#include "covey/messages/status/trigger_reports.hpp"

namespace covey::runtime {

bool post_trigger_report(const node_context& node, const std::string& keyspace,
                         const core::dynamodb::trigger_report& report) {
  trigger_reports news;
  auto& x = *news.Add();
  x.set_keyspace(keyspace);
  x.set_table(report.table);
  x.set_name(report.name);
  x.set_removed(report.is_removed);
  x.set_lag_ms(report.lag_ms);
  x.set_delivered(report.delivered);
  x.set_set_aside(report.set_aside);
  x.set_problem(report.problem);
  x.set_reported_ms(node.date_us() / 1000);
  x.set_version(node.date_us());
  auto follows = [&x](const trigger_reports& known) {
    if (const auto* earlier = find_trigger(known, x))
      x.set_version(std::max(x.version(), earlier->version() + 1));
    return x.removed() || has_room_for_trigger(known, x);
  };
  if (!follows(node.cluster.backup.lock()->triggers()))
    return false;
  auto inbox = node.cluster.new_triggers.lock();
  if (!follows(*inbox))
    return false;
  merge_triggers(news, *inbox);
  return true;
}

} // namespace covey::runtime
