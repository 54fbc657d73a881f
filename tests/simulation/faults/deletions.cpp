#include "covey/tests/simulation/faults/deletions.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

using std::chrono::milliseconds;

/// More than two proofs take: the second one would reach what is deleted now.
constexpr auto long_enough = milliseconds(45'000);
constexpr auto settling = milliseconds(10'000);
constexpr auto purge_limit = milliseconds(90'000);

workload calm() {
  workload result;
  result.other_levels_percent = result.ttl_percent = 0;
  result.delete_percent = result.strict_percent = 0;
  return result;
}

/// A partition with two voters stops after the loss of a disk, until an
/// operator accepts the loss.
bool survives_lost_disk(const core::cluster_view& view) {
  const auto& all = view.keyspaces();
  return std::none_of(all.begin(), all.end(), [](const auto& ks) {
    return ks.is_linearizable() && ks.replication.replicas() < 3;
  });
}

} // namespace

deletions::deletions(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
                     history& log)
  : net_(net), cluster_(cluster), log_(log),
    client_(sys, net, cluster, log, 97, calm()) {
  client_.stop();
  for (int i = 0; i < 4; ++i)
    keys_.push_back({siblings_keyspace, "{gone}" + std::to_string(i)});
  // Without a tag: epochs change the rule for tags of this keyspace.
  for (int i = 4; i < 6; ++i)
    keys_.push_back({lww_keyspace, "gone" + std::to_string(i)});
}

void deletions::finish_request() {
  net_.run_until(
    [&] {
      return client_.idle();
    },
    settling);
}

void deletions::write_all() {
  for (const auto& key : keys_) {
    client_.write(key);
    finish_request();
    if (log_.puts().back().result == outcome::acknowledged)
      written_.insert(key.full());
  }
}

void deletions::remove_all() {
  for (const auto& key : keys_) {
    client_.remove(key);
    finish_request();
    // A value that the client has not heard of stays beside the deletion.
    if (log_.puts().back().result == outcome::acknowledged
        && written_.count(key.full()) != 0)
      removed_.push_back(key);
  }
}

void deletions::make() {
  auto view = cluster_.newest_view();
  const auto& ks = *view->find_keyspace(siblings_keyspace);
  auto list = ks.at(core::slot_of(keys_.front().key, true));
  auto away = host{list[net_.random()() % list.homes]};
  auto missed = [&] {
    return cluster_.missed(away);
  };
  if (net_.chance(25) && survives_lost_disk(*view)) {
    write_all();
    remove_all();
    // All homes have what was written before.
    net_.run_for(settling);
    cluster_.wipe(away);
    cluster_.start(away);
  } else if (list.size == list.homes || net_.chance(30)) {
    write_all();
    net_.run_for(milliseconds(500));
    cluster_.crash(away);
    net_.run_until(missed, settling);
    remove_all();
  } else {
    auto keeper = host{list[list.homes]};
    cluster_.crash(away);
    net_.run_until(missed, settling);
    write_all();
    net_.cut(away, keeper);
    net_.cut(keeper, away);
    cluster_.start(away);
    // The other homes give it what it missed.
    net_.run_for(settling);
    remove_all();
  }
  net_.run_for(long_enough);
}

std::vector<std::string> deletions::leave_disks(faults& storm) {
  auto left = [&] {
    std::vector<std::string> result;
    for (const auto& key : removed_)
      if (cluster_.has_record(key.keyspace, key.key))
        result.push_back(key.full()
                         + " was deleted and does not leave the "
                           "disks");
    return result;
  };
  auto end = net_.now() + purge_limit;
  auto result = left();
  for (; !result.empty() && net_.now() < end; result = left()) {
    net_.run_for(milliseconds(500));
    cluster_.bury();
    storm.calm();
  }
  return result;
}

void deletions::read() {
  for (const auto& key : keys_)
    for (host n = 0; n < cluster_.size(); ++n) {
      if (!cluster_.serves(n))
        continue;
      client_.read(key, n, core::consistency_level::all);
      finish_request();
    }
}

} // namespace covey::simulation
