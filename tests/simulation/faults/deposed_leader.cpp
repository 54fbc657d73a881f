#include "covey/tests/simulation/faults/deposed_leader.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"

namespace covey::simulation {

std::string read_at_deposed_leader(sim_net& net, sim_cluster& cluster,
                                   sim_caller& caller,
                                   const std::string& keyspace) {
  constexpr auto key = "deposed";
  auto view = cluster.newest_view();
  const auto& ks = *view->find_keyspace(keyspace);
  auto partition = core::partition_of(ks, core::slot_of(key, ks.hash_tags));
  auto voters = core::partition_placement{*view}.members(ks, partition).voters;
  if (voters.size() < 3
      || caller.call(make_put(keyspace, key, "old")).code() != 0)
    return {};
  for (auto via : voters)
    caller.call(make_get(keyspace, key), via);
  host leader = voters.front();
  for (host n = 0; n < cluster.size(); ++n)
    if (n != leader) {
      net.cut(n, leader);
      net.cut(leader, n);
    }
  net.freeze(leader, std::chrono::seconds{10});
  auto written = caller.call(make_put(keyspace, key, "new"), voters.back());
  net.thaw();
  auto is_stale = false;
  caller.send(
    make_get(keyspace, key),
    [&is_stale](const wire::GetReply& x) {
      is_stale = x.values_size() == 1 && x.values(0) == "old";
    },
    leader);
  caller.await_replies();
  net.heal();
  return written.code() == 0 && is_stale
           ? "a deposed leader of " + keyspace + " serves an overwritten value"
           : "";
}

} // namespace covey::simulation
