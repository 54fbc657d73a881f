// What the disks and actors of a simulated cluster suffer.

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace covey::simulation {

void sim_cluster::skew_clock(host n) {
  nodes_[n].skew_us = draw_skew();
}

void sim_cluster::set_ahead(host n) {
  constexpr uint64_t hour_us = 3'600'000'000;
  constexpr auto year_us = hour_us * 24 * 366;
  if (!is_up(n) || std::any_of(nodes_.begin(), nodes_.end(), [](auto& x) {
        return x.ahead_us != 0 || x.behind_us != 0;
      }))
    return;
  const auto& clocks = nodes_[n].context->cluster.clocks;
  // Nor may anybody still go by what the last one said.
  auto noticed = clocks.ahead(int64_t{hour_us}) != 0
                 && std::all_of(nodes_.begin(), nodes_.end(), [](auto& x) {
                      return !x.context || x.context->cluster.clocks.agree();
                    });
  if (!noticed && options_.planted != planted_bug::believe_clock)
    return;
  nodes_[n].ahead_us = net_.chance(50) ? hour_us : year_us;
  net_.note("the clock of node " + std::to_string(n) + " is set ahead");
}

void sim_cluster::set_behind(host n) {
  // Peers remember a wrong clock until they have measured it again.
  auto is_right = [](const sim_node& x) {
    return x.ahead_us == 0 && x.behind_us == 0
           && (x.future == fate::ended
               || (x.context && x.context->cluster.clocks.agree()));
  };
  if (fate_of(n) != fate::stays
      || !std::all_of(nodes_.begin(), nodes_.end(), is_right))
    return;
  crash(n);
  net_.note("the clock of node " + std::to_string(n) + " is set behind");
  nodes_[n].behind_us = 3'600'000'000;
  start(n);
}

bool sim_cluster::has_unnoticed_slow_clock() const {
  return std::any_of(nodes_.begin(), nodes_.end(), [](const sim_node& x) {
    if (x.behind_us == 0 || !x.context)
      return false;
    const auto& node = *x.context;
    return node.cluster.clocks.ahead(node.machine_ahead_us()) == 0
           && clock_doubt_ms(node) == 0;
  });
}

void sim_cluster::set_clocks_right() {
  for (auto& node : nodes_) {
    node.ahead_us = 0;
    node.behind_us = 0;
  }
}

void sim_cluster::crash_child(host n) {
  auto& node = nodes_[n];
  if (!is_up(n) || node.children.empty())
    return;
  const auto& victim = node.children[net_.random()() % node.children.size()];
  net_.note("node " + std::to_string(n) + " loses its " + victim.name);
  caf::anon_send_exit(caf::actor_cast<caf::actor>(victim.actor),
                      caf::exit_reason::kill);
}

void sim_cluster::fail_commits(host n, uint32_t count) {
  if (!is_up(n))
    return;
  // A node whose first commit fails does not start, rightly: that ends the
  // process. So one with a shard that has not begun yet is left in peace.
  const auto& begun = nodes_[n].context->disk.incarnations;
  if (std::find(begun.begin(), begun.end(), uint64_t{0}) == begun.end())
    nodes_[n].engine->fail_commits(count);
}

void sim_cluster::fail_reads(host n, uint32_t count) {
  if (is_up(n))
    nodes_[n].engine->fail_reads(count);
}

void sim_cluster::fill_disk(host n, bool full) {
  if (is_up(n))
    nodes_[n].engine->set_disk_full(full);
}

void sim_cluster::stall_disk(host n, std::chrono::milliseconds how_long) {
  if (!is_up(n))
    return;
  auto reads_too = net_.chance(50);
  for (const auto& x : nodes_[n].children) {
    auto reads = options_.sorted_runs ? is_disk_reader(x.name)
                                      : x.name.rfind("storage-shard/", 0) == 0;
    if (x.name == "flusher" || (reads_too && reads))
      net_.stall(x.actor, how_long);
  }
}

void sim_cluster::stop(host n) {
  if (!is_up(n) || nodes_[n].stopping)
    return;
  nodes_[n].stopping = true;
  net_.note("stop " + std::to_string(n));
  auto drain = [this, n, target = nodes_[n].supervisor,
                run = nodes_[n].run](caf::event_based_actor* self) {
    auto over = [this, n, run](bool clean) {
      net_.note("node " + std::to_string(n)
                + (clean ? " stops cleanly" : " stops"));
      if (nodes_[n].run == run)
        nodes_[n].done = true;
    };
    self->request(target, std::chrono::seconds(30), drain_atom::value)
      .then(over, [over](const caf::error&) {
        over(false);
      });
  };
  auto actor = caf::actor_cast<caf::strong_actor_ptr>(sys_.spawn(drain));
  net_.place(actor, n);
  nodes_[n].actors.push_back(actor);
}

void sim_cluster::bury() {
  for (host n = 0; n < size(); ++n)
    if (is_up(n) && nodes_[n].done)
      crash(n);
}

} // namespace covey::simulation
