// What differs between a node of the simulation and a process.

#include "covey/actors/cache/node_cache.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace covey::simulation {

namespace {

// Of clusters that purge: short, so that it happens within a scenario.
constexpr uint64_t linger_us = 500'000;
constexpr uint64_t record_timeout_us = 1'000'000;
constexpr uint64_t purging_interval_ms = 2'000;

// Of clusters with sorted runs.
constexpr uint32_t miss_percent = 30;
constexpr uint64_t pace_period_us = 200'000;
constexpr uint64_t slow_bytes_per_s = 10'000;

} // namespace

connector_actor sim_cluster::spawn_connector(host from) {
  auto result = sys_.spawn(
    [this, from](connector_actor::pointer) -> connector_actor::behavior_type {
      return {[this, from](dial_atom, const std::string&,
                           uint16_t port) -> caf::result<supervisor_actor> {
        auto to = at_port(port);
        if (to == size())
          return caf::make_error(caf::sec::cannot_connect_to_node);
        return net_.proxy(
          from, to, caf::actor_cast<supervisor_actor>(nodes_[to].supervisor));
      }};
    });
  auto actor = caf::actor_cast<caf::strong_actor_ptr>(result);
  net_.place(actor, from);
  nodes_[from].actors.push_back(actor);
  return result;
}

storage::simulated_runs sim_cluster::simulate_runs() {
  storage::simulated_runs result;
  result.needs_disk = [this](std::string_view) {
    return net_.chance(miss_percent);
  };
  // In each 16 periods, writes are slowed down in three and stopped in one.
  result.pace = [this, offset = net_.random()() % 16] {
    auto period = (net_.now_us() / pace_period_us + offset) % 16;
    return storage::write_pace{period < 4 ? slow_bytes_per_s : 0, period == 2};
  };
  return result;
}

runtime::wiring_options sim_cluster::wiring_of(host n) {
  auto& node = nodes_[n];
  runtime::wiring_options result;
  result.shard.engine = node.observed.get();
  // Some records are always read from the store.
  result.shard.row_cache_bytes = options_.sorted_runs ? 256 : 4'096;
  result.key_readers = options_.sorted_runs ? 2 : 0;
  result.shard.planted = options_.planted;
  result.coordinator.planted = options_.planted;
  result.flusher.engine = node.observed.get();
  result.flusher.flushed = [this, n](const std::vector<uint64_t>&) {
    if (nodes_[n].context)
      nodes_[n].context->disk.written = written_by(n);
  };
  result.detached_flusher = false;
  result.detached_readers = false;
  // So few that writes come in between.
  result.reader.max_rows = 3;
  result.gateway.default_timeout_us = 1'000'000;
  result.admin.planted = options_.planted;
  // Disks are lost more often than anywhere else.
  result.admin.replacements.free = SIZE_MAX;
  result.link.timeout_ms = 1'000;
  result.link.heartbeat_ms = 250;
  // Members are suspected and downed within the time of a scenario.
  result.gossip.planted = options_.planted;
  result.gossip.settle_ms = 1'000;
  auto& gossip = result.gossip.membership;
  gossip.heartbeat_ms = 200;
  gossip.watching.probe_ms = 100;
  gossip.watching.suspect_pause_ms = 200;
  gossip.watching.accuse_pause_ms = 600;
  gossip.watching.pause_ms = 400;
  // Several times in a scenario, or never.
  result.repair.interval_ms = options_.exchanges ? 1'000 : 1'000'000;
  result.repair.retry_ms = 300;
  result.repair.exchange.patience_ms = 2'000;
  result.repair.patience_us = 2'000'000;
  result.repair.planted = options_.planted;
  if (options_.purges) {
    // Clocks jump: what is measured with them may be off twice.
    auto spread_us = 4 * options_.skew_us;
    result.repair.interval_ms = purging_interval_ms;
    result.coordinator.linger_us = linger_us;
    result.hints.patience_us = record_timeout_us;
    result.repair.patience_us = record_timeout_us;
    result.shard.expiry_delay_ms = spread_us / 1000;
    result.repair.purge_margin_ms = (options_.request_us + 2 * linger_us
                                     + 2 * record_timeout_us + 2 * spread_us)
                                    / 1000;
  }
  if (options_.small_limits) {
    result.gateway.max_value_bytes = small_value_bytes;
    result.gateway.max_record_bytes = small_record_bytes;
    result.shard.max_record_bytes = small_record_bytes;
    auto& replicas = result.partitions.partitions.replicas;
    replicas.reserve_bytes = small_reserve_bytes / 8;
    // As with the defaults, a snapshot needs seconds to fill the reserve.
    replicas.snapshot_page_bytes = small_reserve_bytes / 16;
    replicas.snapshot_bytes_per_s = small_reserve_bytes / 2;
    replicas.bytes_returned = small_reply_bytes;
    replicas.execution.request_retention_ms = short_retention_ms;
  }
  auto& partitions = result.partitions.partitions.replicas;
  partitions.rows = {16 << 10, 1 << 10, 300'000, 20};
  if (options_.piece_bytes != 0)
    partitions.execution.piece_bytes = options_.piece_bytes;
  // An operation on more than about 20 rows is long.
  partitions.execution.work.units_per_check = 8;
  partitions.execution.work.operation_us = UINT64_MAX;
  partitions.execution.work.cpu_us = [used_us = uint64_t{0}]() mutable {
    return used_us += 15'000;
  };
  result.on_partition_helper = [this, n](const caf::strong_actor_ptr& helper) {
    net_.place(helper, n);
    net_.slow_down(helper, options_.read_time);
    nodes_[n].actors.push_back(helper);
  };
  result.partitions.planted = options_.planted;
  result.gateway.planted = options_.planted;
  result.moves.planted = options_.planted;
  result.keeper.planted = options_.planted;
  result.moves.retry_ms = 300;
  result.moves.save_ms = 300;
  result.moves.look_ms = 500;
  result.moves.patience_us = result.repair.patience_us;
  result.knocker = spawn_knocker(n);
  result.seed = net_.random()();
  if (!options_.shape.view->caches().empty())
    result.cache = std::make_shared<node_cache>(
      net_.random()(), cache_settings{small_value_bytes});
  result.connector = [this, n](uint32_t, std::optional<uint32_t>) {
    return spawn_connector(n);
  };
  result.on_lane = [this, n](const caf::strong_actor_ptr& lane) {
    net_.place(lane, n);
    nodes_[n].actors.push_back(lane);
  };
  return result;
}

void sim_cluster::watch_child(host n, child_spec& spec) {
  spec.start = [this, n, name = spec.name, role = spec.role, worker = spec.peer,
                start = std::move(spec.start)](const auto& earlier) {
    auto actor = start(earlier);
    auto& node = nodes_[n];
    net_.place(actor, n);
    node.actors.push_back(actor);
    auto& running = node.children;
    running.erase(std::remove_if(running.begin(), running.end(),
                                 [&](const child& x) {
                                   return x.name == name;
                                 }),
                  running.end());
    running.push_back({name, actor});
    if (role == child_spec::kind::gateway) {
      node.gateways.resize(worker);
      node.gateways.push_back(caf::actor_cast<gateway_actor>(actor));
    }
    // An fsync takes its time: others go on, and a crash may come first.
    constexpr size_t max_slow_flush_requests = 64;
    if (name == "flusher")
      net_.slow_down(actor, options_.flush_time, max_slow_flush_requests);
    if (is_disk_reader(name))
      net_.slow_down(actor, options_.read_time);
    return actor;
  };
}

knocker_actor sim_cluster::spawn_knocker(host from) {
  auto result = sys_.spawn(
    [this](knocker_actor::pointer) -> knocker_actor::behavior_type {
      return {[this](knock_atom, const std::string&, uint16_t port) {
        return at_port(port) == size();
      }};
    });
  auto actor = caf::actor_cast<caf::strong_actor_ptr>(result);
  net_.place(actor, from);
  nodes_[from].actors.push_back(actor);
  return result;
}

} // namespace covey::simulation
