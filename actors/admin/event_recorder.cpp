#include "covey/actors/admin/event_recorder.hpp"

#include "covey/core/cluster/access/access_change.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"

#include <algorithm>
#include <string>

namespace covey {

namespace {

constexpr uint64_t leader_look_period_ms = 2'000;

void record_event(const node_context& node, severity level,
                  const std::string& text) {
  node.cluster.events.add(node.date_us(), level, text);
}

void note_member(const node_context& node, const std::string& name,
                 const core::member_liveness& before,
                 const core::member_liveness& now) {
  auto is_down = now.state == core::health::down;
  // That a starting node meets the members is no news.
  if (before.run != 0 && is_down != (before.state == core::health::down))
    record_event(node, is_down ? severity::critical : severity::notice,
                 name + (is_down ? " is down" : " is up"));
  if (now.disk_full != before.disk_full)
    record_event(node, now.disk_full ? severity::critical : severity::notice,
                 "The disk of " + name
                   + (now.disk_full ? " is full" : " has free space again"));
  if (auto cause = now.verdict.sick; cause != before.verdict.sick) {
    if (cause == core::sickness::none)
      record_event(node, severity::notice, name + " is no longer sick");
    else
      record_event(node, severity::warning,
                   name + " is sick: its " + core::resource_of(cause)
                     + " is slow");
  }
  if (now.stalled != before.stalled)
    record_event(node, now.stalled ? severity::warning : severity::notice,
                 "The disk of " + name
                   + (now.stalled ? " has stalled" : " is no longer stalled"));
}

} // namespace

void event_recorder::note_liveness(const core::liveness_view& before,
                                   const cluster_snapshot& now) {
  auto count = std::min<size_t>(
    {before.members.size(), now.liveness.members.size(), now.view.members()});
  for (size_t i = 0; i < count; ++i)
    if (const auto& member = now.view.at(static_cast<core::member_index>(i));
        member.state != core::member_state::removed)
      note_member(now.node, member.name, before.members[i],
                  now.liveness.members[i]);
}

void event_recorder::note_epoch(const core::epoch& before,
                                const cluster_snapshot& now) {
  auto next = now.view.epoch();
  if (next.id == before.id)
    return;
  auto has_new_users = !core::difference(before.access, next.access).empty();
  next.access = before.access;
  record_event(now.node, severity::notice,
               "Epoch " + std::to_string(next.id.generation) + '.'
                 + std::to_string(next.id.number) + ": "
                 + (has_new_users ? "users or access control changed"
                                  : core::difference(before, next)));
}

void event_recorder::tick(const cluster_snapshot& cluster, uint64_t now_ms) {
  if (now_ms < next_look_ms_)
    return;
  next_look_ms_ = now_ms + leader_look_period_ms;
  const auto& node = cluster.node;
  auto before = std::exchange(terms_, {});
  std::map<uint32_t, size_t> won;
  for (const auto& x : node.cluster.partition_hosts.replicas()) {
    if (x.leader != node.self)
      continue;
    std::pair key{x.keyspace, x.partition};
    terms_[key] = x.term;
    if (before[key] != x.term)
      ++won[x.keyspace];
  }
  for (auto [id, count] : won)
    if (const auto* ks = cluster.view.find_keyspace(id))
      record_event(node, severity::notice,
                   node.me().name + " became the leader of "
                     + std::to_string(count)
                     + (count == 1 ? " partition" : " partitions")
                     + " of keyspace " + ks->name);
}

} // namespace covey
