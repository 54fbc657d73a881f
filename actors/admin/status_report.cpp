#include "covey/actors/admin/status_report.hpp"

#include "covey/actors/admin/clock_skew.hpp"
#include "covey/actors/admin/statistics.hpp"
#include "covey/actors/admin/upgrade_changes.hpp"
#include "covey/actors/node/cluster_load.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/cluster/scaling/scaling_basis.hpp"
#include "covey/core/usage/quota_rules.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/member_changes.hpp"
#include "covey/messages/status/balance_status.hpp"
#include "covey/messages/status/trigger_reports.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace covey {

namespace {

void report_health(const cluster_snapshot& cluster, core::member_index m,
                   wire::MemberStatus& row) {
  const auto& node = cluster.node;
  const auto& gossip = node.statistics.peers[m];
  row.set_heartbeat(gossip.heartbeat);
  row.set_heartbeat_age_ms(gossip.heartbeat_age_ms);
  row.set_load(gossip.load);
  row.set_unflushed_ms(gossip.unflushed_ms);
  row.set_slots_to_copy(gossip.slots_to_copy);
  row.set_slots_copied(gossip.slots_copied);
  row.set_bytes_copied(gossip.bytes_copied);
  row.set_copy_mb_per_s(gossip.copy_mb_per_s);
  auto ahead_us = clock_ahead_us(node, m);
  row.set_clock_ahead_us(ahead_us);
  row.set_clock_off(node.cluster.clocks.is_off(ahead_us));
  auto load = node.cluster.peers[m].told.get();
  row.set_tells_load(load.known);
  row.set_busy_permille(load.busy_permille);
  row.set_requests_per_s(load.requests_per_s);
  row.set_p99_us(load.p99_us);
  row.set_disk_used(load.disk_used);
  row.set_disk_free(load.disk_free);
  row.set_disk_capacity(load.disk_capacity);
  if (m >= cluster.liveness.members.size())
    return;
  const auto& health = cluster.liveness.members[m];
  row.set_health(static_cast<uint32_t>(health.state));
  if (health.since_us != 0)
    row.set_since_us(health.since_us + node.date_us() - node.wall_us());
  // Falls back to the stored generation until the member has gossiped.
  row.set_run(std::max<uint64_t>(health.run, node.cluster.peers[m].run));
  row.set_stalled(health.stalled);
  // The last verdict of a member that is down says nothing about it now.
  if (health.state != core::health::down) {
    row.set_sickness(static_cast<uint32_t>(health.verdict.sick));
    row.set_on_probation(health.verdict.as_leader()
                         == core::fitness::on_probation);
  }
  row.set_disk_full(health.disk_full);
  row.set_build(health.build);
  row.set_catching_up(health.catching_up);
  for (auto accuser : health.accusers)
    row.add_accusers(cluster.view.at(accuser).name);
}

void report_member(const cluster_snapshot& cluster, core::member_index m,
                   wire::MemberStatus& row) {
  const auto& member = cluster.view.at(m);
  const auto& peer = cluster.node.cluster.peers[m];
  row.set_name(member.name);
  row.set_address(member.host + ":" + std::to_string(member.port));
  row.set_rack(member.rack);
  row.set_data_centre(member.data_centre);
  row.set_weight(member.weight);
  if (member.ring_share != core::full_ring_share)
    row.set_ring_share_percent(core::ring_share_percent(member));
  row.set_up(m == cluster.node.self || peer.up);
  row.set_round_trip_us(peer.round_trip_us);
  const auto& stored = cluster.view.keyspaces();
  const auto& shown = stored.empty() ? cluster.view.caches() : stored;
  row.set_slots(shown.front().homes().slots_of(m));
  row.set_id(core::to_string(member.id));
  row.set_state(static_cast<uint32_t>(member.state));
  report_health(cluster, m, row);
}

void report_members(const cluster_snapshot& cluster, wire::StatusReply& out) {
  // Joining members come last.
  for (auto joining : {false, true})
    for (core::member_index m = 0; m < cluster.view.members(); ++m) {
      auto state = cluster.view.at(m).state;
      if (state != core::member_state::removed
          && (state == core::member_state::joining) == joining)
        report_member(cluster, m, *out.add_members());
    }
}

void report_splits(const core::keyspace& ks, wire::KeyspaceStatus& out) {
  for (const auto& [id, slots] : core::partition_ranges(ks)) {
    auto& range = *out.add_ranges();
    range.set_partition(id);
    range.set_first_slot(slots.first);
    range.set_end_slot(slots.end);
    range.set_after_key(
      std::string{core::key_before(core::keys_of_partition(ks, id).first)});
  }
  if (const auto& pending = ks.layout.pending) {
    auto& split = *out.mutable_split();
    split.set_source(pending->source);
    split.set_target(pending->target.id);
    split.set_slot(pending->target.first_slot);
    split.set_restarts(pending->restarts);
    split.set_after_key(
      std::string{core::key_before(pending->target.first_key)});
  }
  if (const auto& pending = ks.layout.merge) {
    auto& merge = *out.mutable_merge();
    merge.set_source(pending->source);
    merge.set_target(pending->target);
    merge.set_published(pending->retired.has_value());
  }
}

void report_usage(const core::keyspace_usage& total, const usage_meter& meter,
                  const core::keyspace_quota& quota,
                  wire::KeyspaceStatus::Usage& usage) {
  usage.set_keys(total.data.keys);
  usage.set_bytes(total.data.bytes);
  usage.set_requests_per_second(total.rate);
  usage.set_throttled(total.is_throttled);
  usage.set_stream_bytes(total.data.stream_bytes);
  usage.set_stream_trimmed(total.is_stream_trimmed);
  usage.set_complete(total.data.is_complete);
  usage.set_estimated(total.data.is_estimate);
  usage.set_over_quota(meter.is_full(quota));
  usage.set_size_rejections(meter.size_rejections);
  usage.set_rate_rejections(meter.rate_rejections);
}

void report_tables(const core::keyspace& ks, const core::keyspace_usage& total,
                   keyspace_meter& meter, wire::StatusReply& out) {
  core::table_quota_list quotas{ks};
  for (const auto& x : total.data.tables) {
    auto quota = quotas.of(x.name);
    auto& row = *out.add_tables();
    row.set_keyspace(ks.name);
    row.set_name(x.name);
    row.mutable_quota()->set_max_mb(quota.max_mb);
    row.mutable_quota()->set_max_rate(quota.max_rate);
    auto i = total.table_rates.find(x.id);
    auto rate = i != total.table_rates.end() ? i->second : core::table_rate{};
    core::keyspace_usage own{total.keyspace,
                             {x.items, x.bytes, 0, total.data.is_complete},
                             rate.rate,
                             rate.is_throttled};
    own.data.stream_bytes = x.stream_bytes;
    own.is_stream_trimmed = rate.is_stream_trimmed;
    report_usage(own, *meter.of_table(x.id), quota, *row.mutable_usage());
  }
}

void report_options(const core::keyspace& ks, wire::KeyspaceStatus& out) {
  // The field of a tagged option also tells clients that the node knows it.
  for (const auto& option : core::keyspace_options())
    if (option.tag != 0 || option.applies_to(ks.policy))
      set_option(out, option, option.value_in(ks));
  if (ks.is_linearizable() && out.stale_reads().empty())
    out.set_stale_reads("off");
  if (!ks.feed.is_on())
    out.clear_feed();
  if (!ks.layout.may_split)
    out.clear_splits();
  if (!ks.layout.limits.is_automatic) {
    out.clear_split_mb();
    out.clear_split_ops();
  }
}

void report_keyspaces(const core::epoch& epoch, keyspace_meters& meters,
                      wire::StatusReply& out) {
  for (const auto& ks : epoch.keyspaces) {
    if (ks.removed)
      continue;
    auto* row = out.add_keyspaces();
    row->set_name(ks.name);
    report_options(ks, *row);
    row->set_read_only(ks.read_only);
    if (ks.is_closing())
      row->set_closing(ks.closes_for_good ? "removed" : "emptied");
    auto& meter = meters.of(core::keyspace_id(ks.name));
    auto total = *meter.total.lock();
    report_usage(total, meter, ks.quota, *row->mutable_usage());
    // While it can evict keys, its size stays around the quota.
    if (ks.evicts())
      row->mutable_usage()->set_over_quota(meter.room.lock()->is_full());
    report_tables(ks, total, meter, out);
    if (ks.layout.may_split)
      report_splits(ks, *row);
  }
}

/// By keyspace ID and partition, for the replicas that are counted.
std::map<std::pair<uint32_t, uint32_t>, uint64_t>
counted_replica_bytes(const cluster_snapshot& cluster) {
  std::map<std::pair<uint32_t, uint32_t>, uint64_t> result;
  for (const auto& ks : cluster.view.keyspaces()) {
    auto counted = cluster.node.cluster.meters.of(ks.id).local.lock();
    for (const auto& x : counted->partitions)
      result[{ks.id, x.id}] = x.bytes;
  }
  return result;
}

void report_partitions(const cluster_snapshot& cluster,
                       wire::StatusReply& out) {
  const auto& view = cluster.view;
  auto name_of = [&](core::member_index m) {
    return m < view.members() ? view.at(m).name : std::string{};
  };
  auto replicas = cluster.node.cluster.partitions();
  auto obstacles = *cluster.node.cluster.partition_hosts.split_obstacles.lock();
  auto counted_bytes = counted_replica_bytes(cluster);
  for (const auto& x : *replicas) {
    const auto* ks = view.find_keyspace(x.keyspace);
    if (ks == nullptr || ks->removed)
      continue;
    auto& row = *out.add_partitions();
    row.set_keyspace(ks->name);
    row.set_partition(x.partition);
    row.set_term(x.term);
    row.set_applied(x.applied);
    row.set_leader(x.leader ? name_of(*x.leader) : std::string{});
    row.set_has_copy(x.has_copy);
    row.set_split_bytes(x.splits.bytes);
    row.set_split_awaits_snapshots(x.splits.awaits_pins);
    row.set_split_obstacle(obstacles[{x.keyspace, x.partition}]);
    row.set_split_awaits_locks(x.splits.awaits_locks);
    row.set_cost_us(x.splits.cost_us);
    row.set_load_is_indivisible(x.splits.load.hot_key.has_value());
    auto bytes = counted_bytes[{x.keyspace, x.partition}];
    row.set_bytes(bytes != 0 ? bytes : x.splits.measured_bytes);
    row.set_prepared_parts(x.locks.parts);
    row.set_locked_keys(x.locks.keys);
    row.set_oldest_lock_ms(x.locks.oldest_ms);
    row.set_aborts(x.locks.aborts);
    row.set_reconfiguring(x.is_reconfiguring);
    row.set_voter_count(x.voter_count);
    for (auto voter : x.voters)
      row.add_voters(name_of(voter));
    for (const auto& follower : x.followers) {
      auto& to = *row.add_followers();
      to.set_name(name_of(follower.member));
      to.set_lag(follower.lag);
      // A group that wakes presumes for a moment that every follower responds.
      to.set_responds(follower.responds
                      && cluster.node.cluster.peers[follower.member].up);
      to.set_receives_snapshot(follower.receives_snapshot);
    }
  }
}

void report_scaling(const scaling_report& report, wire::StatusReply& out) {
  if (report.why.empty())
    return;
  auto& to = *out.mutable_scaling();
  to.set_why(report.why);
  for (const auto& x : report.news) {
    auto* row = to.add_news();
    row->set_date_us(x.date_us);
    row->set_text(x.text);
  }
}

void report_backups(const node_context& node, wire::StatusReply& out) {
  auto record = node.cluster.backup.lock();
  out.set_cluster_id(record->cluster_id());
  *out.mutable_backup()->mutable_standby_marks() = record->standby_marks();
  auto& points = *out.mutable_backup()->mutable_points();
  points.set_deadline_ms(record->points().deadline_ms());
  points.set_location(record->points().location());
  points.set_stopped(record->points().stopped());
  for (const auto& x : record->points().keyspaces()) {
    auto& times = *points.add_keyspaces();
    times.set_name(x.name());
    times.set_newest_ms(x.newest_ms());
  }
  out.mutable_backup()->set_completed_us(record->completed_us());
  out.mutable_backup()->set_began_ms(record->began_ms());
}

void report_triggers(const node_context& node, const core::epoch& epoch,
                     wire::StatusReply& out) {
  auto known = node.cluster.backup.lock()->triggers();
  for (const auto& x : known)
    if (!x.removed() && epoch.find_keyspace(x.keyspace()) != nullptr)
      *out.add_triggers() = trigger_at(x, node.date_us() / 1000);
  auto& rows = *out.mutable_triggers();
  std::sort(rows.pointer_begin(), rows.pointer_end(), [](auto* x, auto* y) {
    return std::tie(x->table(), x->name()) < std::tie(y->table(), y->name());
  });
}

void report_room(const cluster_snapshot& cluster, wire::StatusReply& out) {
  auto problems = *cluster.node.cluster.moves.room_problems.lock();
  *out.mutable_room_problems() = {problems.begin(), problems.end()};
  if (cluster.view.change() == nullptr)
    return;
  auto size = core::size_of_active_change(
    cluster.view, cluster_space_of(cluster.node, cluster.view));
  out.mutable_changes(0)->set_partitions(size.partitions);
  out.mutable_changes(0)->set_bytes(size.bytes);
}

} // namespace

void advise_on_scaling(const wire::ScalingQuestion& in,
                       const cluster_snapshot& cluster,
                       wire::StatusReply& out) {
  const auto& epoch = cluster.view.epoch();
  auto basis
    = core::parse_scaling_basis(in.basis()).value_or(core::scaling_basis{});
  auto loads = node_loads_of(cluster.node, cluster.view);
  add_leader_loads(in.balance(), epoch, loads);
  core::scaling_outlook outlook;
  outlook.hours = basis.hours;
  outlook.space = cluster_space_of(cluster.node, cluster.view);
  outlook.missing_copy = in.balance().missing_copy();
  auto advice = core::advise(epoch, loads, basis.goals, outlook);
  auto& to = *out.mutable_scaling()->mutable_advice();
  to.set_what(static_cast<uint32_t>(advice.what));
  to.set_data_centre(advice.data_centre);
  to.set_rack(advice.rack);
  to.set_nodes(advice.nodes);
  to.set_member(epoch.members[advice.who].name);
  to.set_why(advice.why);
}

wire::StatusReply status_report(const cluster_snapshot& cluster,
                                const statistic_list& engine,
                                size_t free_member_entries) {
  const auto& node = cluster.node;
  const auto& epoch = cluster.view.epoch();
  wire::StatusReply out;
  out.set_cluster(epoch.cluster);
  out.set_node(node.me().name);
  out.set_epoch_generation(epoch.id.generation);
  out.set_epoch_number(epoch.id.number);
  out.set_run(node.run);
  out.set_clock_us(node.date_us());
  report_backups(node, out);
  report_triggers(node, epoch, out);
  report_members(cluster, out);
  report_keyspaces(epoch, cluster.node.cluster.meters, out);
  report_partitions(cluster, out);
  to_wire(epoch, out);
  report_room(cluster, out);
  *out.mutable_upgrade() = upgrade_status(cluster);
  report_scaling(*node.cluster.scaling(), out);
  out.mutable_balance()->MergeFrom(
    *node.cluster.partition_hosts.balance.lock());
  auto hot_keys = *node.accounts().hot_keys.lock();
  for (const auto& x : hot_keys) {
    auto* row = out.add_hot_keys();
    row->set_keyspace(x.keyspace);
    row->set_key(x.key);
    row->set_permille(static_cast<uint32_t>(x.share * 1000));
  }
  for (const auto& x : core::port_problems(epoch, node.ports))
    out.add_port_problems(x.text);
  add_statistics(cluster, engine, free_member_entries, out);
  return out;
}

} // namespace covey
