#include "covey/bench/members/simulated_cluster.hpp"

#include <stdexcept>

namespace covey::bench {

namespace {

constexpr uint64_t poll_ms = 100;
constexpr uint64_t max_wait_ms = 120'000;

core::epoch first_epoch(size_t members) {
  core::epoch result;
  result.id = {1, 1};
  result.cluster = "simulated";
  for (size_t m = 0; m < members; ++m)
    result.members.push_back(simulated_cluster::describe(m));
  auto& keyspace = result.keyspaces.emplace_back();
  keyspace.name = "default";
  keyspace.replication.total = members < 3 ? 1 : 3;
  return result;
}

} // namespace

simulated_cluster::simulated_cluster(size_t members, uint64_t seed,
                                     double loss_percent)
  : random_(seed), net_(random_(), loss_percent),
    catalog_(first_epoch(members)), members_(core::max_members) {}

core::member simulated_cluster::describe(size_t m) {
  core::member result;
  // Names of equal length sort like their indexes.
  result.name = "n" + std::to_string(10'000 + m);
  result.id = core::initial_member_id("simulated", result.name);
  result.host = result.name + ".covey.example";
  result.port = 7101;
  result.rack = "r" + std::to_string(m % racks);
  result.data_centre = "dc1";
  return result;
}

void simulated_cluster::start(core::member_index m) {
  members_[m]
    = std::make_unique<simulated_member>(net_, catalog_, m, random_());
}

void simulated_cluster::kill(core::member_index m) {
  members_[m]->links().reset_all();
  members_[m].reset();
}

void simulated_cluster::deliver(const frame& x) {
  const auto* signal = std::get_if<link_signal>(&x.content);
  if (members_[x.to])
    members_[x.to]->receive(x);
  else if (signal != nullptr
           && (*signal == link_signal::hello || *signal == link_signal::knock))
    net_.send({x.to, x.from, 0, link_signal::refused});
}

void simulated_cluster::run_for(uint64_t ms) {
  constexpr auto tick_ms = simulated_member::tick_ms;
  for (auto end_ms = net_.now_ms() + ms; net_.now_ms() < end_ms;) {
    for (const auto& x : net_.advance())
      deliver(x);
    for (auto m = net_.now_ms() % tick_ms; m < members_.size(); m += tick_ms)
      if (members_[m])
        members_[m]->tick();
  }
}

double simulated_cluster::run_until(const std::string& what,
                                    const std::function<bool()>& done) {
  auto start_ms = net_.now_ms();
  while (!done()) {
    if (net_.now_ms() >= start_ms + max_wait_ms)
      throw std::runtime_error{"timed out waiting until " + what};
    run_for(poll_ms);
  }
  return static_cast<double>(net_.now_ms() - start_ms) / 1000;
}

std::vector<core::member_index> simulated_cluster::running() const {
  std::vector<core::member_index> result;
  for (size_t m = 0; m < members_.size(); ++m)
    if (members_[m])
      result.push_back(static_cast<core::member_index>(m));
  return result;
}

} // namespace covey::bench
