#include "covey/tests/simulation/faults/epoch_operator.hpp"

namespace covey::simulation {

namespace {

constexpr uint32_t max_added = 4;

} // namespace

epoch_operator::epoch_operator(sim_net& net, sim_cluster& cluster, bool idle)
  : net_(net), cluster_(cluster), idle_(idle || net.chance(50)),
    moves_(cluster.options().moves), replicates_(cluster.options().replicates) {
  idle_ = idle_ && !moves_ && !replicates_;
}

core::alter_keyspace draw_replication(sim_net& net,
                                      const sim_cluster& cluster) {
  static const std::vector<std::string> one{"1", "2", "3", "4", "5"};
  static const std::vector<std::string> two{
    "3", "5", "west:3", "east:2", "west:2", "east:2,west:3", "east:1,west:1"};
  const auto& all = cluster.shape().homes.size() == 3 ? one : two;
  core::alter_keyspace result;
  result.name = siblings_keyspace;
  result.together = true;
  // With fewer than three replicas, a lost disk needs `covey accept-loss`, and
  // bad blocks on two nodes can destroy all copies.
  auto needs_three
    = cluster.options().losses || cluster.options().has_bad_blocks;
  while (!result.replication
         || (needs_three && result.replication->replicas() < 3))
    result.replication
      = core::parse_replication(all[net.random()() % all.size()]);
  return result;
}

std::optional<core::epoch_change>
epoch_operator::draw(const core::epoch& known) {
  auto dice = net_.random()() % 10;
  if (replicates_ && dice < 5 && known.changes.size() < 3)
    return draw_replication(net_, cluster_);
  if (moves_ && dice < 8) {
    if (!known.changes.empty() && dice < 2)
      return core::cancel_change{known.changes.front().member};
    if (known.changes.size() > 1)
      return std::nullopt;
    const auto& who = known.members[net_.random()() % known.members.size()];
    return core::set_weight{who.id,
                            static_cast<uint32_t>(1 + net_.random()() % 6)};
  }
  if (added_ < max_added && dice % 2 == 0) {
    core::add_keyspace added;
    added.what = *known.find_keyspace(siblings_keyspace);
    added.what.name = "added" + std::to_string(added_++);
    return added;
  }
  core::alter_keyspace altered;
  altered.name = lww_keyspace;
  altered.default_ttl_s = 1'000'000 + net_.random()() % 1'000;
  return altered;
}

void epoch_operator::act() {
  if (idle_ || !net_.chance(30))
    return;
  auto n = static_cast<host>(net_.random()() % cluster_.size());
  if (!cluster_.serves(n))
    return;
  if (auto what = draw(cluster_.view_of(n)->epoch()))
    cluster_.propose(n, *what);
}

} // namespace covey::simulation
