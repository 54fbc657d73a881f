// What the gateway tells about its node.

#include "covey/actors/requests/gateway.hpp"
#include "covey/messages/member_changes.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace covey {

namespace {

constexpr size_t max_hot_keys = 5;

void add(wire::StatusReply& out, const std::string& name, uint64_t value) {
  auto* row = out.add_statistics();
  row->set_name(name);
  row->set_value(value);
}

void add_counters(const node_counters& c, wire::StatusReply& out) {
  add(out, "requests.in_flight", c.inflight);
  add(out, "requests.limit", c.load_limit);
  add(out, "requests.p99_us", c.p99_us);
  add(out, "requests.usual_p99_us", c.usual_p99_us);
  add(out, "requests.puts", c.puts);
  add(out, "requests.gets", c.gets);
  add(out, "requests.refused", c.refused);
  add(out, "requests.failed", c.failed);
  add(out, "requests.forwarded", c.forwards);
  add(out, "requests.read_repairs", c.repairs);
  add(out, "requests.read_repairs_dropped", c.repairs_dropped);
  add(out, "requests.extra_reads", c.extra_reads);
  add(out, "requests.joined_gets", c.joined_gets);
  add(out, "requests.digest_misses", c.digest_misses);
  add(out, "clients", c.clients);
  add(out, "clients.dropped", c.clients_dropped);
  add(out, "clients.answers_refused", c.client_answers_refused);
  add(out, "shards.batches", c.batches);
  add(out, "shards.filter_skips", c.filter_skips);
  add(out, "shards.incarnations_started", c.incarnations);
  add(out, "flusher.flushes", c.flushes);
  add(out, "flusher.writes", c.flushed_writes);
  add(out, "links.bursts_sent", c.bursts_sent);
  add(out, "links.frames_sent", c.frames_sent);
  add(out, "links.answers_refused", c.peer_answers_refused);
  add(out, "links.far_bytes_sent", c.far_bytes);
  add(out, "answers.refused", c.answers_refused);
  add(out, "answers.late", c.answers_late);
  add(out, "supervisor.restarts", c.restarts);
  add(out, "members.suspects", c.member_suspects);
  add(out, "members.downs", c.member_downs);
  add(out, "members.accusations", c.accusations);
  add(out, "members.refutations", c.refutations);
  add(out, "members.pauses", c.pauses);
  add(out, "epochs.newest_generation", c.epoch_generation);
  add(out, "epochs.newest_number", c.epoch_number);
  add(out, "gossip.messages_sent", c.gossip_messages);
  add(out, "gossip.bytes_sent", c.gossip_bytes);
  add(out, "gossip.rows_refused", c.gossip_refused);
  add(out, "epochs.adopted", c.epochs_adopted);
  add(out, "epochs.stale_operations", c.stale_operations);
  add(out, "epochs.requests_planned_anew", c.replanned);
  add(out, "epochs.waited_for", c.waited_for_epoch);
}

/// What this process has used, and might.
void add_process(const node_context& node, wire::StatusReply& out) {
  if (!node.process)
    return;
  auto x = node.process();
  add(out, "process.cpu_us", x.used_us);
  add(out, "process.cores", static_cast<uint64_t>(std::ceil(x.cores)));
}

void add_scaling(const node_context& node, const core::epoch& epoch,
                 wire::StatusReply& out) {
  const auto told = node.cluster.scaling();
  const auto& report = *told;
  add(out, "scaling.acts", epoch.scales.who == node.me().id ? 1 : 0);
  add(out, "scaling.added", report.added);
  add(out, "scaling.retired", report.retired);
  add(out, "scaling.given_up", report.given_up);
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

void add_moves(const node_context& node, wire::StatusReply& out) {
  const auto& x = node.statistics.moves;
  add(out, "moves.slots", x.slots);
  add(out, "moves.slots_done", x.slots_done);
  add(out, "moves.records", x.records);
  add(out, "moves.bytes", x.bytes);
  add(out, "moves.stuck", x.stuck);
  add(out, "moves.left_over", x.left_over);
  add(out, "moves.bytes_per_s", x.bytes_per_s);
  add(out, "moves.set_mb_per_s", node.cluster.moves.set_mb_per_s);
  add(out, "moves.requests_slowed", node.cluster.moves.slowed);
}

void add_liveness(const node_context& node, const core::cluster_view& view,
                  const core::liveness_view& liveness, core::member_index m,
                  wire::MemberStatus& row) {
  const auto& told = node.statistics.peers[m];
  row.set_heartbeat(told.heartbeat);
  row.set_heartbeat_age_ms(told.heartbeat_age_ms);
  row.set_load(told.load);
  row.set_unflushed_ms(told.unflushed_ms);
  row.set_slots_to_copy(told.slots_to_copy);
  row.set_slots_copied(told.slots_copied);
  row.set_bytes_copied(told.bytes_copied);
  row.set_copy_mb_per_s(told.copy_mb_per_s);
  auto ahead_us = node.clock_ahead_us(m);
  row.set_clock_ahead_us(ahead_us);
  row.set_clock_off(node.cluster.clocks.is_off(ahead_us));
  auto load = node.cluster.peers[m].told.get();
  row.set_tells_load(load.known);
  row.set_busy_permille(load.busy_permille);
  row.set_requests_per_s(load.requests_per_s);
  row.set_p99_us(load.p99_us);
  row.set_disk_used(load.disk_used);
  row.set_disk_free(load.disk_free);
  if (m >= liveness.members.size())
    return;
  const auto& x = liveness.members[m];
  row.set_health(static_cast<uint32_t>(x.state));
  if (x.since_us != 0)
    row.set_since_us(x.since_us + node.date_us() - node.wall_us());
  // Of one that was not heard of since the start: what was met before.
  row.set_run(std::max<uint64_t>(x.run, node.cluster.peers[m].run));
  row.set_stalled(x.stalled);
  row.set_disk_full(x.disk_full);
  row.set_build(x.build);
  row.set_catching_up(x.catching_up);
  for (auto accuser : x.accusers)
    row.add_accusers(view.at(accuser).name);
}

void add_clock(const node_context& node, wire::StatusReply& out) {
  auto ahead_ms = node.clock_ahead_us(node.self) / 1000;
  add(out, "clock.ahead_ms",
      static_cast<uint64_t>(std::max<int64_t>(ahead_ms, 0)));
  add(out, "clock.behind_ms",
      static_cast<uint64_t>(std::max<int64_t>(-ahead_ms, 0)));
  add(out, "clock.members_off",
      static_cast<uint64_t>(
        std::count_if(out.members().begin(), out.members().end(), [](auto& m) {
          return m.clock_off();
        })));
}

void add_hints(const node_context& node, const core::cluster_view& view,
               wire::StatusReply& out) {
  uint64_t pending = 0;
  uint64_t bytes = 0;
  uint64_t oldest_s = 0;
  auto now_ms = node.wall_us() / 1000;
  auto waiting_s = [now_ms](const kept_hints& x) {
    uint64_t since = x.since_ms;
    return since == 0 ? 0 : (now_ms - std::min(now_ms, since)) / 1000;
  };
  for (const auto& x : node.disk.hints) {
    pending += x.rows;
    bytes += x.bytes;
    oldest_s = std::max(oldest_s, waiting_s(x));
  }
  add(out, "hints.pending", pending);
  add(out, "hints.bytes", bytes);
  add(out, "hints.stored", node.worker.counters.hints_stored);
  add(out, "hints.replayed", node.worker.counters.hints_replayed);
  add(out, "hints.dropped", node.worker.counters.hints_dropped);
  add(out, "hints.waiting_s", oldest_s);
  add(out, "repair.marked_slots", node.disk.repair_marks);
  add(out, "repair.exchanges", node.worker.counters.exchanges);
  add(out, "repair.records_sent", node.worker.counters.exchange_sent);
  add(out, "repair.records_fetched", node.worker.counters.exchange_fetched);
  add(out, "repair.bytes_sent", node.worker.counters.exchange_bytes);
  for (core::member_index i = 0; i < view.members(); ++i)
    if (node.disk.hints[i].rows > 0) {
      const auto& name = view.at(i).name;
      add(out, "hints.pending." + name, node.disk.hints[i].rows);
      add(out, "hints.bytes." + name, node.disk.hints[i].bytes);
      add(out, "hints.waiting_s." + name, waiting_s(node.disk.hints[i]));
    }
}

/// How long ago the comparisons began that all slots shared with a peer, and
/// with all peers, have come through; while there is none, how many peers lack
/// it.
void add_comparisons(const node_context& node, const core::cluster_view& view,
                     wire::StatusReply& out) {
  uint64_t oldest_s = 0;
  uint64_t never = 0;
  auto now_us = node.wall_us();
  for (core::member_index i = 0; i < view.members(); ++i) {
    const auto& known = node.statistics.peers[i];
    uint64_t at_us = known.compared_us;
    if (i == node.self || !known.shares_slots)
      continue;
    if (at_us == 0) {
      ++never;
      continue;
    }
    auto age_s = (now_us - std::min(now_us, at_us)) / 1'000'000;
    oldest_s = std::max(oldest_s, age_s);
    add(out, "repair.compared_s_ago." + view.at(i).name, age_s);
  }
  add(out, "repair.never_compared_peers", never);
  if (never == 0)
    add(out, "repair.compared_s_ago", oldest_s);
}

void add_purging(const node_context& node, wire::StatusReply& out) {
  uint64_t slots = 0;
  uint64_t behind_ms = 0;
  uint64_t oldest_ms = UINT64_MAX;
  for (const auto& x : node.statistics.watermarks) {
    slots += x.slots;
    behind_ms = std::max<uint64_t>(behind_ms, x.behind_ms);
    if (x.slots > 0)
      oldest_ms = std::min<uint64_t>(oldest_ms, x.oldest_ms);
  }
  add(out, "purge.records", node.worker.counters.purged);
  add(out, "purge.expired_values", node.worker.counters.expired);
  add(out, "purge.outdated_refused", node.worker.counters.outdated);
  add(out, "purge.slots_with_watermark", slots);
  add(out, "purge.behind_ms", behind_ms);
  auto now_ms = node.date_us() / 1000;
  if (slots > 0)
    add(out, "purge.oldest_watermark_s_ago",
        (now_ms - std::min(now_ms, oldest_ms)) / 1000);
}

} // namespace

caf::typed_response_promise<wire::RepairReply>
gateway_state::ask_repair(const wire::RepairRequest& in) {
  auto promise = self->make_response_promise<wire::RepairReply>();
  auto refuse = [promise, id = in.id()](const caf::error&) mutable {
    wire::RepairReply out;
    out.set_id(id);
    out.set_code(static_cast<uint32_t>(errc::unavailable));
    out.set_text("the node does not repair now");
    promise.deliver(std::move(out));
  };
  if (!repairs) {
    refuse(caf::error{});
    return promise;
  }
  self->request(repairs, std::chrono::seconds(5), in)
    .then(
      [promise](wire::RepairReply& reply) mutable {
        promise.deliver(std::move(reply));
      },
      refuse);
  return promise;
}

caf::typed_response_promise<wire::StatusReply>
gateway_state::ask_status(const wire::StatusRequest& in) {
  auto promise = self->make_response_promise<wire::StatusReply>();
  if (statuses.size() >= config.max_statuses) {
    wire::StatusReply refused;
    refused.set_id(in.id());
    refused.set_code(static_cast<uint32_t>(errc::overloaded));
    refused.set_text("as many ask for the node's status as may");
    promise.deliver(std::move(refused));
    return promise;
  }
  statuses.push_back({in.id(), in.clients(), promise});
  if (statuses.size() > 1)
    return promise;
  auto reply = [this](const statistic_list& engine) {
    auto out = status(engine);
    for (auto& waiting : std::exchange(statuses, {})) {
      out.set_id(waiting.id);
      if (waiting.clients)
        tell_clients(out, std::move(waiting.promise));
      else
        waiting.promise.deliver(out);
    }
  };
  self->request(flusher, std::chrono::seconds(2), stats_atom::value)
    .then(reply, [reply](const caf::error&) {
      reply({});
    });
  return promise;
}

wire::StatusReply gateway_state::status(const statistic_list& engine) const {
  wire::StatusReply out;
  const auto& epoch = view->epoch();
  out.set_cluster(epoch.cluster);
  out.set_node(node->me().name);
  out.set_epoch_generation(epoch.id.generation);
  out.set_epoch_number(epoch.id.number);
  out.set_run(node->run);
  out.set_clock_us(node->date_us());
  out.set_uptime_s((node->wall_us() - started_us) / 1'000'000);
  out.set_version(config.version);
  out.set_durability(config.durability);
  const auto& ring = view->keyspaces().front().homes();
  // Nodes of commit 6568954 that look for a place expect those that have just
  // come after all others.
  std::vector<size_t> order(epoch.members.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::stable_partition(order.begin(), order.end(), [&](size_t i) {
    return epoch.members[i].state != core::member_state::joining;
  });
  for (auto i : order) {
    const auto& m = epoch.members[i];
    if (m.state == core::member_state::removed)
      continue;
    auto* row = out.add_members();
    row->set_name(m.name);
    row->set_address(m.host + ":" + std::to_string(m.port));
    row->set_rack(m.rack);
    row->set_data_centre(m.data_centre);
    row->set_weight(m.weight);
    row->set_up(i == node->self || node->cluster.peers[i].up);
    row->set_round_trip_us(node->cluster.peers[i].round_trip_us);
    row->set_slots(ring.slots_of(static_cast<core::member_index>(i)));
    row->set_id(core::to_string(m.id));
    row->set_state(static_cast<uint32_t>(m.state));
    add_liveness(*node, *view, *liveness, static_cast<core::member_index>(i),
                 *row);
  }
  for (const auto& ks : epoch.keyspaces) {
    if (ks.removed)
      continue;
    auto* row = out.add_keyspaces();
    row->set_name(ks.name);
    row->set_replication(core::to_string(ks.replication));
    row->set_policy(ks.policy == core::conflict_policy::lww ? "lww"
                                                            : "siblings");
    row->set_default_read(core::to_string(ks.default_read));
    row->set_default_write(core::to_string(ks.default_write));
    row->set_default_ttl_s(ks.default_ttl_s);
    row->set_hash_tags(ks.hash_tags);
    row->set_write_quorum(ks.strict_puts ? "strict" : "sloppy");
  }
  to_wire(epoch, out);
  add_clock(*node, out);
  add(out, "members.listed", epoch.members.size());
  add(out, "members.places_left", places_left());
  add_counters(node->worker.counters, out);
  add_moves(*node, out);
  add_hints(*node, *view, out);
  add_comparisons(*node, *view, out);
  add_process(*node, out);
  add_scaling(*node, epoch, out);
  for (const auto& x : hot.hottest(max_hot_keys))
    if (const auto* ks = epoch.find_keyspace(x.keyspace)) {
      auto* row = out.add_hot_keys();
      row->set_keyspace(ks->name);
      row->set_key(x.key);
      row->set_permille(static_cast<uint32_t>(x.share * 1000));
    }
  add(out, "trees.unready_slots", node->statistics.trees.unready);
  add(out, "trees.dirty_slots", node->statistics.trees.dirty);
  add(out, "trees.bytes", node->statistics.trees.bytes);
  add(out, "trees.records", node->statistics.trees.records);
  add_purging(*node, out);
  add(out, "answers.bytes", node->worker.answers->held());
  add(out, "answers.limit_bytes", node->worker.answers->limit());
  add(out, "clients.bytes_under_way", node->worker.answers_under_way->held());
  add(out, "links.bytes_under_way", node->worker.links_under_way->held());
  for (const auto& statistic : engine.values)
    add(out, "engine." + statistic.first, statistic.second);
  return out;
}

} // namespace covey
