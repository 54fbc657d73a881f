#include "covey/tests/simulation/faults/update_scenario.hpp"

#include "covey/tests/simulation/faults/draws.hpp"
#include "covey/tests/simulation/world/update_workload.hpp"

namespace covey::simulation {

namespace {

std::chrono::milliseconds up_to_ms(sim_net& net, uint64_t limit) {
  return std::chrono::milliseconds(1 + net.random()() % limit);
}

void interrupt_rounds(sim_net& net, sim_cluster& cluster,
                      scenario_result& result) {
  auto node = static_cast<host>(net.random()() % cluster.size());
  auto other = static_cast<host>(
    (node + 1 + net.random()() % (cluster.size() - 1)) % cluster.size());
  switch (net.random()() % 6) {
    case 0:
      net.freeze(node, up_to_ms(net, 2'500));
      break;
    case 1:
      ++result.crashes;
      cluster.crash(node);
      net.run_for(up_to_ms(net, 50));
      cluster.start(node);
      break;
    case 2:
      net.slow_link(node, other, up_to_ms(net, 900));
      break;
    case 3:
      for (host n = 0; n < cluster.size(); ++n)
        if (n != node && (n == other || net.chance(60)))
          net.cut(node, n);
      break;
    default:
      net.heal();
  }
}

} // namespace

bool breaks_updates(planted_bug bug) {
  return bug >= planted_bug::accept_stale
         && bug <= planted_bug::ignore_contested_write;
}

scenario_result run_update_scenario(caf::actor_system& sys, sim_net& net,
                                    const scenario_options& options) {
  auto is_healthy = options.clement || options.seed % 4 == 0;
  cluster_options shape;
  shape.planted = options.planted;
  shape.shape = make_layout(is_healthy || net.chance(70) ? 3 : 5, false, false);
  shape.skew_us = is_healthy || net.chance(50) ? 0 : 500'000;
  // The default disk cannot keep up with this load, and slow commands that all
  // overlap allow almost any order.
  shape.flush_time = std::chrono::milliseconds{2};
  shape.sorted_runs = !is_healthy && has_sorted_runs(options);
  shape.read_time = std::chrono::milliseconds{1};
  history log{history_rules{}};
  witness guard{log};
  sim_cluster cluster{sys, net, shape, guard};
  scenario_result result;
  auto settle = [&] {
    auto is_whole = [&cluster] {
      return cluster.connected() && cluster.no_hints();
    };
    if (!net.run_until(is_whole, std::chrono::milliseconds{60'000}))
      result.violations.emplace_back("the cluster does not recover");
  };
  settle();
  // A connection delivers in order, which only a fault disturbs.
  if (is_healthy)
    net.set_weather({0, 0, 40, std::chrono::milliseconds{10}, true});
  else if (net.chance(70))
    // Delays beyond the turn timeout make executors overtake each other.
    net.set_weather({0, 0, 25, std::chrono::milliseconds{1'200}, false});
  update_workload load{sys,
                       net,
                       cluster,
                       {std::chrono::milliseconds{20},
                        !is_healthy && shape.skew_us == 0, is_healthy}};
  load.start();
  for (auto end = net.now() + options.duration; net.now() < end;) {
    net.run_for(up_to_ms(net, 600));
    if (!is_healthy)
      interrupt_rounds(net, cluster, result);
  }
  load.stop();
  net.heal();
  net.thaw();
  settle();
  for (auto& line : load.check())
    result.violations.push_back(std::move(line));
  for (const auto& line : guard.violations())
    result.violations.push_back(line);
  // A plain write can erase the lineage that a retrying executor needs.
  if (is_healthy && load.acknowledged() + load.sent() / 200 < load.sent())
    result.violations.push_back(
      std::to_string(load.sent() - load.acknowledged())
      + " commands fail without a fault");
  result.puts = load.sent();
  result.acknowledged = load.acknowledged();
  result.digest = net.digest();
  result.steps = net.steps();
  result.virtual_us = net.now_us();
  return result;
}

} // namespace covey::simulation
