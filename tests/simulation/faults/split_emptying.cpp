#include "covey/tests/simulation/faults/split_emptying.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/tests/simulation/faults/recovery.hpp"

#include <algorithm>

namespace covey::simulation {

std::string empty_during_split(sim_net& net, sim_cluster& cluster,
                               sim_caller& caller,
                               const std::string& keyspace) {
  constexpr auto key = "split";
  auto view = cluster.newest_view();
  const auto& ks = *view->find_keyspace(keyspace);
  auto partition = core::partition_of(ks, core::slot_of(key, ks.hash_tags));
  auto minority
    = core::partition_placement{*view}.members(ks, partition).voters;
  if (minority.size() != 3)
    return {};
  minority.erase(minority.begin() + static_cast<ptrdiff_t>(net.random()() % 3));
  std::vector<host> others;
  for (host n = 0; n < cluster.size(); ++n)
    if (cluster.serves(n)
        && std::count(minority.begin(), minority.end(), n) == 0)
      others.push_back(n);
  if (others.size() <= minority.size()
      || caller.call(make_put(keyspace, key, "old")).code() != 0)
    return {};
  for (auto inside : minority)
    for (auto outside : others) {
      net.cut(inside, outside);
      net.cut(outside, inside);
    }
  wire::KeyspaceRequest empty;
  empty.set_name(keyspace);
  empty.set_alter(true);
  empty.set_empty(true);
  auto emptied = caller.call(empty, others[net.random()() % others.size()]);
  auto found = caller.call(make_get(keyspace, key), minority.front());
  net.heal();
  if (emptied.code() == 0 && !found.values().empty())
    return keyspace + " is emptied, but its old partition still serves";
  auto is_open = [&] {
    return cluster.connected()
           && !cluster.newest_view()->find_keyspace(keyspace)->is_closing();
  };
  return net.run_until(is_open, settling_time(cluster))
           ? ""
           : keyspace + " stays closed after the network has healed";
}

} // namespace covey::simulation
