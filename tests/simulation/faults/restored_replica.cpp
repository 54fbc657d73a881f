#include "covey/tests/simulation/faults/restored_replica.hpp"

#include "covey/tests/simulation/faults/recovery.hpp"

#include <algorithm>
#include <array>

namespace covey::simulation {

namespace {

constexpr std::chrono::seconds restart_delay{2};
constexpr size_t max_writes_per_start = 6;

} // namespace

void restored_replica::await_connections() {
  net_.run_until(
    [this] {
      return cluster_.connected();
    },
    settling_time(cluster_));
}

std::optional<sim_cluster::disk_copy> restored_replica::take_copy(host n) {
  cluster_.stop(n);
  for (; cluster_.is_up(n); cluster_.bury())
    net_.run_for(std::chrono::milliseconds{50});
  auto result = cluster_.copy_disk(n);
  cluster_.start(n);
  net_.run_until(
    [this, n] {
      return cluster_.connected()
             || cluster_.fate_of(n) != sim_cluster::fate::stays;
    },
    settling_time(cluster_));
  if (cluster_.fate_of(n) != sim_cluster::fate::stays)
    return std::nullopt;
  return result;
}

std::string restored_replica::remove_element(const std::string& keyspace) {
  constexpr auto key = "restored-set";
  auto view = cluster_.newest_view();
  const auto& ks = *view->find_keyspace(keyspace);
  auto replicas = ks.at(core::slot_of(key, ks.hash_tags));
  if (replicas.homes != 3)
    return {};
  std::array<host, 3> nodes{replicas[0], replicas[1], replicas[2]};
  std::shuffle(nodes.begin(), nodes.end(), net_.random());
  auto [restored, holder, absent] = nodes;
  auto copy = take_copy(restored);
  if (!copy)
    return {};
  cluster_.crash(absent);
  auto added
    = caller_.call(make_command(ks.name, {"sadd", key, "element"}), restored);
  cluster_.crash(holder);
  cluster_.restore(restored, *copy, net_.chance(50));
  cluster_.start(absent);
  net_.run_for(restart_delay);
  auto removed = caller_.call(make_command(ks.name, {"srem", key, "element"}),
                              net_.chance(50) ? restored : absent);
  cluster_.start(holder);
  await_connections();
  if (added.code() != 0 || removed.code() != 0)
    return {};
  net_.run_for(restart_delay);
  auto found = caller_.call(make_get(ks.name, key), holder);
  return found.values().empty()
           ? ""
           : "an element stays although its remove has succeeded";
}

std::string restored_replica::repeat_boot_generation(
  const std::string& linearizable_keyspace) {
  auto view = cluster_.newest_view();
  if (view->find_keyspace(linearizable_keyspace)->replication.replicas() < 3)
    return {};
  auto n = cluster_.pick_serving().value();
  auto copy = take_copy(n);
  if (!copy)
    return {};
  auto writes = 1 + net_.random()() % max_writes_per_start;
  for (size_t i = 0; i < writes; ++i)
    caller_.call(make_put(linearizable_keyspace, "rebooted", "first start"), n);
  cluster_.restore(n, *copy, true);
  await_connections();
  net_.run_for(restart_delay);
  for (size_t i = 0; i < max_writes_per_start; ++i) {
    auto value = "second start " + std::to_string(i);
    if (caller_.call(make_put(linearizable_keyspace, "rebooted", value), n)
          .code()
        != 0)
      continue;
    auto found = caller_.call(make_get(linearizable_keyspace, "rebooted"));
    if (found.code() == 0
        && (found.values().empty() || found.values(0) != value))
      return "an acknowledged write is lost after a boot generation was "
             "repeated";
  }
  return {};
}

} // namespace covey::simulation
