#include "covey/tests/simulation/world/sim_cluster.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/runtime/startup/met_peers.hpp"
#include "covey/runtime/startup/stored_epoch.hpp"
#include "covey/storage/layout.hpp"

#include <caf/all.hpp>
#include <spdlog/sinks/null_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <algorithm>
#include <utility>

namespace covey::simulation {

sim_cluster::sim_cluster(caf::actor_system& sys, sim_net& net,
                         cluster_options options, witness& guard)
  : sys_(sys), net_(net), options_(std::move(options)), guard_(guard) {
  const auto& members = options_.shape.epoch->members;
  nodes_.resize(members.size());
  for (host from = 0; from < size(); ++from)
    for (host to = 0; to < size(); ++to)
      if (members[from].data_centre != members[to].data_centre)
        net_.set_distance(from, to, options_.distance);
  for (host n = 0; n < size(); ++n) {
    make_disk(n);
    nodes_[n].who = members[n];
    nodes_[n].first = options_.shape.view;
    nodes_[n].seed_hash = core::epoch_hash(*options_.shape.epoch);
    nodes_[n].future = fate::stays;
    nodes_[n].skew_us = draw_skew();
    start(n);
  }
}

sim_cluster::~sim_cluster() {
  for (host n = 0; n < nodes_.size(); ++n)
    if (is_up(n))
      crash(n);
}

std::shared_ptr<spdlog::logger> sim_cluster::log_of(host n) const {
  auto name = "node " + std::to_string(n);
  if (!net_.traces())
    return std::make_shared<spdlog::logger>(
      name, std::make_shared<spdlog::sinks::null_sink_mt>());
  auto result = std::make_shared<spdlog::logger>(
    name, std::make_shared<spdlog::sinks::stdout_sink_mt>());
  result->set_pattern("              %n: %v");
  return result;
}

int64_t sim_cluster::draw_skew() {
  auto most = options_.skew_us;
  return static_cast<int64_t>(net_.random()() % (2 * most + 1))
         - static_cast<int64_t>(most);
}

void sim_cluster::start(host n) {
  auto& node = nodes_[n];
  node.engine = std::make_unique<storage::memory_engine>(node.disk);
  if (options_.sorted_runs)
    node.engine->simulate(simulate_runs());
  auto view = stored_view(n);
  if (view->at(n).state == core::member_state::removed
      || view->at(n).id != node.who.id) {
    net_.note("node " + std::to_string(n) + " does not start: it was removed");
    node.engine.reset();
    node.future = runtime::is_replaced(view->epoch(), node.who)
                    ? fate::seeks_place
                    : fate::ended;
    return;
  }
  if (net_.is_down(n))
    net_.restart(n);
  node.observed = std::make_unique<observed_engine>(
    *node.engine, [this, n](storage::table_id table, std::string_view key,
                            std::string_view before, std::string_view after) {
      auto decoded = [](std::string_view row) {
        return row.empty() ? core::record{} : core::decode_record(row);
      };
      auto now = decoded(after);
      auto old = decoded(before);
      storage::record_position at;
      auto is_record = storage::parse_record_key(key, at) && is_watched(at);
      if (!is_record || !now || !old)
        return;
      // Others have it now: what is read in the end tells whether they do.
      if (after.empty() && !holds(n, at))
        return;
      guard_.stored(net_.now_us(), nodes_[n].context->disk.incarnations[table],
                    at.key, *old, *now);
      if (after.empty())
        check_purge(n, table, key, *old);
    });
  node.context = runtime::make_node_context(
    std::move(view), static_cast<core::member_index>(n), options_.shards,
    1 + static_cast<uint32_t>((n + node.run) % options_.max_workers));
  if (options_.reuses)
    node.context->members_before_reuse = 0;
  watch_membership(n);
  node.context->token_key = token_key();
  node.context->seed_hash = node.seed_hash;
  tell_who(n);
  node.first_skew_us = node.skew_us - node.behind_us;
  node.ahead_us = 0;
  node.context->wall_us = [this, n] {
    return wall_us(n);
  };
  node.context->machine_us = [this, n] {
    return machine_us(n);
  };
  node.context->log = log_of(n);
  if (node.lost)
    node.context->disk.doubt.resume(wall_us(n));
  node.context->previous_run = node.previous_run;
  // What the disk remembers: a new one that there was none before.
  auto& runs = node.runs;
  runs.erase(std::upper_bound(runs.begin(), runs.end(), node.previous_run),
             runs.end());
  if (runs.empty() || runs.back() != node.previous_run)
    runs.push_back(node.previous_run);
  node.context->earlier_runs = runs;
  node.reported_run = 0;
  node.context->run = node.previous_run = ++node.run;
  node.stopping = node.done = false;
  node.actors.clear();
  auto tree = runtime::wire_node(sys_, node.context, wiring_of(n));
  for (auto& spec : tree.children)
    watch_child(n, spec);
  tree.make_link = [this, n, make = std::move(tree.make_link)](auto peer) {
    auto spec = make(peer);
    watch_child(n, spec);
    return spec;
  };
  tree.make_view = [this](const view_ptr& before, const epoch_ptr& next) {
    return make_view(before, next);
  };
  tree.give_up = [this, n](const std::string& why) {
    net_.note("node " + std::to_string(n) + " gives up: " + why);
    nodes_[n].done = true;
  };
  node.supervisor
    = sys_.spawn(supervisor, tree, node_context_ptr{node.context});
  auto actor = caf::actor_cast<caf::strong_actor_ptr>(node.supervisor);
  net_.place(actor, n);
  node.actors.insert(node.actors.begin(), actor);
}

view_ptr sim_cluster::make_view(const view_ptr& before, const epoch_ptr& next) {
  auto hash = core::epoch_hash(*next);
  if (hashes_.emplace(next->id.number, hash).first->second != hash)
    guard_.complain("epoch " + std::to_string(next->id.number)
                    + " is decided twice");
  auto& result = views_[{before ? before->id().number : 0, next->id.number}];
  if (!result)
    result = before ? std::make_shared<const core::cluster_view>(*before, next)
                    : std::make_shared<const core::cluster_view>(next);
  return result;
}

view_ptr sim_cluster::stored_view(host n) {
  auto session = nodes_[n].engine->open_session();
  std::string_view bytes;
  if (session->get(storage::system_table,
                   storage::kept_row(epoch_store::epoch_name), bytes)
      != storage::status::ok)
    return nodes_[n].first;
  auto stored = core::decode_epoch(bytes);
  COVEY_CHECK(stored);
  return make_view(nullptr,
                   std::make_shared<const core::epoch>(std::move(*stored)));
}

void sim_cluster::propose(host n, const core::epoch_change& what) {
  for (const auto& x : nodes_[n].children)
    if (x.name == "epoch-keeper")
      caf::anon_send(caf::actor_cast<epoch_keeper_actor>(x.actor),
                     epoch_proposal{what, false, 0});
}

void sim_cluster::crash(host n) {
  auto& node = nodes_[n];
  restarts_ += static_cast<uint32_t>(node.context->worker.counters.restarts);
  replanned_ += node.context->worker.total(&node_counters::replanned);
  net_.crash(n);
  // A supervisor killed before its first message starts its children first.
  while (!node.actors.empty())
    net_.kill(std::exchange(node.actors, {}));
  node.children.clear();
  node.gateways.clear();
  node.supervisor = local_supervisor_actor{};
  node.context.reset();
  // Forgets what was not flushed, as a power loss does.
  node.observed.reset();
  node.engine.reset();
}

void sim_cluster::make_disk(host n) {
  nodes_[n].disk = std::make_shared<storage::memory_disk>();
  nodes_[n].disk->shards = options_.shards;
}

void sim_cluster::tell_who(host n) {
  auto& node = nodes_[n];
  auto& context = *node.context;
  context.cluster.addresses.own = {node.who.id, node.who.host, node.who.port};
  context.disk.written = context.written_before = written_by(n);
  // One that was wiped knows already what others would tell it.
  if (node.lost || options_.planted == planted_bug::trust_old_copy
      || options_.planted == planted_bug::keep_identity)
    context.written_before = UINT64_MAX;
  auto history = runtime::stored_history(*node.engine, node.seed_hash,
                                         context.newest_view()->epoch());
  // Its cluster has noted all that it decided.
  history.whole = history.whole || node.is_stranger;
  if (options_.planted == planted_bug::forget_origin)
    history = {};
  context.cluster.replace_history(std::move(history));
}

uint64_t sim_cluster::written_by(host n) {
  auto session = nodes_[n].engine->open_session();
  uint64_t result = 0;
  for (uint32_t shard = 0; shard < options_.shards; ++shard) {
    std::string_view row;
    if (session->get(storage::system_table, storage::sequence_row(shard), row)
        == storage::status::ok)
      result += core::byte_reader{row}.u64();
  }
  return result;
}

void sim_cluster::watch_membership(host n) {
  auto& context = *nodes_[n].context;
  context.hooks.on_disk_doubted = [this, n](const std::string& why) {
    net_.note("node " + std::to_string(n) + " is in doubt: " + why);
    nodes_[n].lost = true;
  };
  context.hooks.on_disk_whole = [this, n] {
    nodes_[n].lost = false;
  };
  auto end = [this, n](fate next, const std::string& why) {
    net_.note("node " + std::to_string(n) + " ends: " + why);
    nodes_[n].future = next;
    stop(n);
  };
  context.hooks.on_disk_lost = [end](const std::string& why) {
    end(fate::seeks_place, why);
  };
  context.hooks.on_removed = [this, n, end] {
    const auto& node = *nodes_[n].context;
    auto replaced
      = runtime::is_replaced(node.newest_view()->epoch(), node.me());
    end(replaced ? fate::seeks_place : fate::ended, "it was removed");
  };
  auto keep = [this, n](const kept_rows& rows) {
    for (const auto& x : nodes_[n].children)
      if (x.name == "storage-shard/0")
        caf::anon_send(caf::actor_cast<row_keeper_actor>(x.actor), rows);
  };
  // They matter to disks that are lost.
  if (!options_.losses)
    return;
  runtime::load_met_peers(*nodes_[n].engine, context);
  context.hooks.on_run_met
    = [this, n, keep](const core::uuid& peer, uint64_t run) {
        keep(runtime::met_run(peer, run));
        if (peer == nodes_[n].who.id)
          nodes_[n].reported_run = std::max(nodes_[n].reported_run, run);
      };
}

void sim_cluster::restart_outdated() {
  for (host n = 0; n < size(); ++n)
    if (is_up(n) && nodes_[n].reported_run > nodes_[n].run) {
      crash(n);
      nodes_[n].run = nodes_[n].reported_run;
      start(n);
    }
}

void sim_cluster::lose(host n, bool for_good) {
  if (is_up(n))
    crash(n);
  net_.note("node " + std::to_string(n) + " loses its disk"
            + (for_good ? " and ends" : ""));
  make_disk(n);
  if (options_.planted == planted_bug::keep_identity) {
    start(n);
    return;
  }
  nodes_[n].previous_run = 0;
  nodes_[n].future = for_good ? fate::ended : fate::seeks_place;
}

void sim_cluster::begin_anew(host n) {
  make_disk(n);
  nodes_[n].previous_run = 0;
  nodes_[n].future = fate::stays;
  start(n);
}

void sim_cluster::admit(const core::uuid& id, const core::epoch& place) {
  auto n = host{place.find_member(id).value()};
  // Those before it may not have been told yet.
  while (nodes_.size() <= n) {
    auto next = size();
    nodes_.emplace_back();
    nodes_[next].skew_us = draw_skew();
  }
  // Who had the place may not have heard yet that it was removed.
  if (is_up(n))
    crash(n);
  auto& node = nodes_[n];
  node.who = place.members[n];
  node.seed_hash = core::epoch_hash(*options_.shape.epoch);
  node.previous_run = 0;
  node.lost = false;
  node.first = make_view(nullptr, std::make_shared<const core::epoch>(place));
  node.future = fate::stays;
  make_disk(n);
  net_.note("node " + std::to_string(n) + " is " + node.who.name);
  start(n);
}

void sim_cluster::wipe(host n) {
  crash(n);
  make_disk(n);
  nodes_[n].lost = true;
}

sim_cluster::disk_copy sim_cluster::copy_disk(host n) const {
  return {std::make_shared<storage::memory_disk>(*nodes_[n].disk),
          nodes_[n].previous_run, nodes_[n].first};
}

void sim_cluster::put_back(host n, const disk_copy& copy) {
  if (is_up(n))
    crash(n);
  net_.note("node " + std::to_string(n) + " gets an old copy of its disk");
  nodes_[n].disk = std::make_shared<storage::memory_disk>(*copy.disk);
  nodes_[n].previous_run = copy.previous_run;
}

void sim_cluster::restore(host n, const disk_copy& copy, bool same_generation) {
  put_back(n, copy);
  nodes_[n].lost = true;
  if (same_generation)
    nodes_[n].run = copy.previous_run;
  start(n);
}

void sim_cluster::move(host n, uint16_t port) {
  net_.note("node " + std::to_string(n) + " moves to port "
            + std::to_string(port));
  nodes_[n].who.port = port;
}

sim_cluster::disk_copy sim_cluster::let_stranger_in(host n) {
  auto own = copy_disk(n);
  crash(n);
  net_.note("a stranger takes the address of node " + std::to_string(n));
  // As a cluster of this name is once all but one of its members were given up.
  auto epoch = newest_view()->epoch();
  epoch.id = {epoch.id.generation + 1, epoch.id.number + 10};
  epoch.changes.clear();
  epoch.lost.clear();
  for (host m = 0; m < epoch.members.size(); ++m)
    epoch.members[m].state
      = m == n ? core::member_state::up : core::member_state::removed;
  auto& node = nodes_[n];
  node.first = std::make_shared<const core::cluster_view>(
    std::make_shared<const core::epoch>(std::move(epoch)));
  node.seed_hash ^= 1;
  node.is_stranger = true;
  make_disk(n);
  start(n);
  return own;
}

void sim_cluster::turn_stranger_out(host n, const disk_copy& own) {
  crash(n);
  auto& node = nodes_[n];
  node.first = own.first;
  node.seed_hash ^= 1;
  node.is_stranger = false;
  node.disk = own.disk;
  node.previous_run = own.previous_run;
  start(n);
}

gateway_actor sim_cluster::gateway(host from, host n) {
  const auto& all = nodes_[n].gateways;
  return net_.proxy(from, n, all[from % all.size()]);
}

} // namespace covey::simulation
