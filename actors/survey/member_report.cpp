#include "covey/actors/survey/member_report.hpp"

#include <string>
#include <utility>

namespace covey {

namespace {

constexpr int max_reported_replicas = 8192;
constexpr int max_reported_arguments = 8;

/// A leader's row says the most, so the followers' rows are cut first.
void copy_replicas(const wire::StatusReply& from, wire::StatusReply& to) {
  for (auto leads : {true, false})
    for (const auto& x : from.partitions())
      if ((x.leader() == from.node()) == leads
          && to.partitions_size() < max_reported_replicas)
        *to.add_partitions() = x;
}

/// Leaves out the ages of repairs by member, of which there are many.
bool is_reported(const wire::Statistic& x) {
  return x.value() != 0 && x.name().rfind("repair.compared_s_ago.", 0) != 0;
}

} // namespace

wire::MemberReport member_report(const node_context& node,
                                 const wire::StatusReply& status,
                                 slow_command_list slow) {
  wire::MemberReport result;
  auto& own = *result.mutable_status();
  own.set_node(status.node());
  own.set_version(status.version());
  own.set_uptime_s(status.uptime_s());
  copy_replicas(status, own);
  for (const auto& x : status.statistics())
    if (is_reported(x))
      *own.add_statistics() = x;
  if (node.hooks.lowered_limits)
    for (const auto& [name, value] : node.hooks.lowered_limits().values)
      (*own.mutable_cluster_settings())[name] = value;
  *own.mutable_hot_keys() = status.hot_keys();
  for (const auto& path : status.erasure().set_aside())
    own.mutable_erasure()->add_set_aside(path);
  for (auto& x : slow.commands) {
    if (auto excess = x.arguments_size() - max_reported_arguments; excess > 0) {
      x.mutable_arguments()->DeleteSubrange(max_reported_arguments, excess);
      x.add_arguments("...");
    }
    *result.add_slow_commands() = std::move(x);
  }
  node.cluster.events.copy_to(*result.mutable_events());
  node.cluster.warnings.copy_to(*result.mutable_warnings());
  return result;
}

} // namespace covey
