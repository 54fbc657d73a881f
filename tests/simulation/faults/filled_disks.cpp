#include "covey/tests/simulation/faults/filled_disks.hpp"

#include "covey/tests/simulation/faults/recovery.hpp"

namespace covey::simulation {

namespace {

constexpr size_t ballast_keys = 40;
constexpr size_t ballast_bytes = 12'000;
static_assert(small_reserve_bytes < ballast_keys * ballast_bytes / 2);
/// A real reserve is larger than what arrives between two checks of the disk.
constexpr std::chrono::milliseconds request_interval{400};
/// For commits to reach all replicas, and gossip all members.
constexpr std::chrono::seconds disk_news_delay{3};

std::string describe_left_over(sim_cluster& cluster) {
  std::string result;
  for (host n = 0; n < cluster.size(); ++n)
    if (uint64_t slots
        = cluster.is_up(n)
            ? cluster.context(n).statistics.moves.left_over.load()
            : 0)
      result += "; node " + std::to_string(n) + " keeps "
                + std::to_string(slots) + " slots of others";
  return result;
}

template <class Request>
std::string call_slowly(sim_net& net, sim_caller& caller,
                        const std::vector<Request>& requests) {
  std::string error;
  for (const auto& request : requests) {
    auto replies = caller.call_all(std::vector{request});
    error = error.empty() ? first_error(replies) : error;
    net.run_for(request_interval);
  }
  return error;
}

bool has_full_node_gaining_slots(sim_cluster& cluster) {
  for (host n = 0; n < cluster.size(); ++n) {
    if (!cluster.is_up(n) || !cluster.context(n).disk.full)
      continue;
    const auto& moves = cluster.context(n).statistics.moves;
    if (moves.slots_done < moves.slots)
      return true;
  }
  return false;
}

} // namespace

filled_disks::filled_disks(sim_net& net, sim_cluster& cluster,
                           sim_caller& caller, member_operator& members,
                           std::string keyspace)
  : net_(net), cluster_(cluster), caller_(caller), members_(members),
    keyspace_(std::move(keyspace)) {}

std::vector<wire::PutRequest> filled_disks::make_ballast(size_t count) {
  std::vector<wire::PutRequest> result;
  for (size_t i = 0; i < count; ++i) {
    auto key = "ballast" + std::to_string(gets_.size());
    gets_.push_back(make_get(keyspace_, key));
    result.push_back(make_put(keyspace_, key, std::string(ballast_bytes, '.')));
  }
  return result;
}

size_t filled_disks::fill() {
  std::map<host, uint64_t> used;
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.is_up(n))
      used[n] = cluster_.engine(n).used_bytes();
  caller_.call_all(make_ballast(ballast_keys));
  net_.run_for(disk_news_delay);
  auto wanted = net_.chance(50) ? 1 : net_.chance(50) ? 2 : used.size();
  size_t full = 0;
  auto first = net_.random()() % cluster_.size();
  for (host i = 0; i < cluster_.size() && full < wanted; ++i) {
    auto n = static_cast<host>((first + i) % cluster_.size());
    auto now = cluster_.is_up(n) ? cluster_.engine(n).used_bytes() : 0;
    if (now < used[n] + 8 * ballast_bytes)
      continue;
    net_.note("the disk of node " + std::to_string(n) + " is full");
    cluster_.disk(n).capacity = now - ballast_bytes;
    cluster_.disk(n).reserve = small_reserve_bytes;
    ++full;
  }
  net_.run_for(disk_news_delay);
  return full;
}

std::string filled_disks::add_node() {
  members_.join();
  return await_join();
}

/// A change that gives a full node more data waits until the node has room.
std::string filled_disks::await_join() {
  for (auto limit = net_.now() + settling_time(cluster_);
       !members_.settled() && !has_full_node_gaining_slots(cluster_);
       members_.look_after()) {
    if (net_.now() >= limit)
      return "a node cannot join" + describe_left_over(cluster_);
    net_.run_for(std::chrono::milliseconds{100});
  }
  return {};
}

std::string filled_disks::delete_keys() {
  auto found = caller_.call_all(gets_);
  std::vector<wire::PutRequest> deletes;
  for (size_t i = 0; i < gets_.size(); ++i) {
    if (found[i].values().empty())
      continue;
    deletes.push_back(make_put(keyspace_, gets_[i].key(), {}));
    deletes.back().set_tombstone(true);
    deletes.back().set_context(found[i].context());
  }
  auto error = first_error(caller_.call_all(deletes));
  return error.empty() ? error : "a delete fails with " + error;
}

std::string filled_disks::empty_keyspace() {
  wire::KeyspaceRequest request;
  request.set_name(keyspace_);
  request.set_alter(true);
  request.set_empty(true);
  auto error = first_error(caller_.call_all(std::vector{request}));
  return error.empty() ? error : "emptying fails with " + error;
}

bool filled_disks::has_room() const {
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.is_up(n) && cluster_.context(n).disk.full)
      return false;
  return true;
}

std::string filled_disks::make_room() {
  auto empties = net_.chance(30);
  if (auto error = empties ? empty_keyspace() : ""; !error.empty())
    return error;
  for (auto limit = net_.now() + std::chrono::minutes{2}; net_.now() < limit;) {
    // Repair brings to light the failed writes that one replica has stored.
    if (auto error = empties ? "" : delete_keys(); !error.empty())
      return error;
    net_.run_for(disk_news_delay);
    if (has_room())
      return {};
  }
  return "deleting the data frees no space";
}

std::string filled_disks::run() {
  auto full = fill();
  auto report = [&](const std::string& what) {
    return "with " + std::to_string(full) + " full disks in " + keyspace_ + ", "
           + what;
  };
  auto replicas
    = cluster_.newest_view()->find_keyspace(keyspace_)->replication.replicas();
  auto error = call_slowly(net_, caller_, make_ballast(ballast_keys));
  if (2 * full < replicas && !error.empty())
    return report("a write fails with " + error);
  if (error = call_slowly(net_, caller_, gets_); !error.empty())
    return report("a read fails with " + error);
  if (error = net_.chance(40) ? add_node() : ""; !error.empty())
    return report(error);
  if (error = make_room(); !error.empty())
    return report(error);
  if (error = await_join(); !error.empty())
    return report(error);
  if (error = first_error(caller_.call_all(make_ballast(1))); !error.empty())
    return report("a write fails after the recovery with " + error);
  for (host n = 0; n < cluster_.size(); ++n)
    cluster_.disk(n).capacity = UINT64_MAX;
  return {};
}

} // namespace covey::simulation
