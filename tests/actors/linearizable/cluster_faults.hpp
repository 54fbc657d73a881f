// Random faults and membership changes for a `partition_cluster`.

#pragma once

#include "covey/tests/actors/linearizable/partition_cluster.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <cstdlib>

namespace covey::test {

inline uint64_t seed_setting(const char* name, uint64_t otherwise) {
  const auto* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

/// The first seed of a sweep, and how many it has.
inline std::pair<uint64_t, uint64_t> chosen_seeds(uint64_t by_default) {
  auto first = seed_setting("COVEY_SEED", 1);
  return {first,
          seed_setting("COVEY_SEEDS", first == 1 ? long_cases(by_default) : 1)};
}

/// Small limits make snapshots and partial batches frequent.
inline partition_node_options options_for(uint64_t seed,
                                          core::raft::planted_bug bug) {
  partition_node_options result;
  auto& replicas = result.replicas;
  result.router.planted = replicas.raft.planted = replicas.execution.planted
    = bug;
  replicas.retained_bytes = seed % 2 == 0 ? 4'000 : 1'000'000;
  replicas.snapshot_page_bytes = 500;
  replicas.execution.batch_bytes = seed % 3 == 0 ? 1 : 1'000'000;
  // The planted bugs have known seeds, which pieces would change.
  if (bug == core::raft::planted_bug::none && seed % 7 % 3 == 1)
    replicas.execution.piece_bytes = 300;
  replicas.execution.request_retention_ms = 30'000;
  replicas.rows.memtable_bytes = seed % 5 < 2 ? 8'000 : 100'000;
  replicas.rows.step_rows = 5;
  replicas.execution.split_page_bytes = seed % 2 == 0 ? 2'000 : 20'000;
  // Transactions of more than a few rows are long.
  replicas.execution.work.units_per_check = 2;
  replicas.long_operations = 1;
  return result;
}

/// One cluster in five begins as if a member ran release 0.4.
inline cluster_shape shape_for(uint64_t seed, uint32_t partitions,
                               const core::partition_layout& layout = {}) {
  auto result = in_one_data_centre(3 + seed % 3, 3, partitions);
  result.layout = layout;
  return result;
}

class cluster_faults {
public:
  using node_index = partition_cluster::index;

  /// `cluster` outlives this object.
  cluster_faults(partition_cluster& cluster, core::raft::planted_bug bug)
    : cluster_(cluster), bug_(bug) {}

  node_index any() {
    return static_cast<node_index>(cluster_.random() % cluster_.nodes.size());
  }
  /// No membership change, split or merge is in progress.
  bool is_settled() {
    return cluster_.newest().change() == nullptr && !keyspace().layout.pending
           && !keyspace().layout.merge && cluster_.is_configured();
  }

  void heal() {
    cluster_.loss_percent = 0;
    cluster_.broken_lines.clear();
    for (node_index i = 0; i < cluster_.nodes.size(); ++i) {
      cluster_.nodes[i].side = 0;
      cluster_.nodes[i].hears_epochs = true;
      if (!cluster_.is_up(i) && cluster_.is_member(i) && i != lost_)
        cluster_.start(i);
      // A disk error that no operation has met yet would strike later.
      if (cluster_.is_up(i)) {
        cluster_.nodes[i].engine->fail_commits(0);
        cluster_.nodes[i].engine->fail_reads(0);
      }
    }
  }

  /// Its nodes crash, or else are cut off from the others and from epochs.
  void fail_data_centre(std::string_view name, bool crashes) {
    for (node_index i = 0; i < cluster_.nodes.size(); ++i) {
      if (cluster_.newest().at(i).data_centre != name)
        continue;
      cluster_.nodes[i].side = 1;
      cluster_.nodes[i].hears_epochs = false;
      if (crashes)
        cluster_.crash(i);
    }
  }

  /// Most faults hit the leader of `key`.
  void change(std::string_view key) {
    // With one partition, further workers would have nothing to do.
    if (keyspace().has_slot_rules())
      for (auto& node : cluster_.nodes)
        node.worker_count = static_cast<uint32_t>(1 + cluster_.random() % 3);
    if (cluster_.chance(45))
      heal();
    auto leader = cluster_.leader_of(key);
    auto victim = leader && cluster_.chance(60) ? *leader : any();
    if (!cluster_.is_up(victim))
      return;
    auto& node = cluster_.nodes[victim];
    switch (cluster_.random() % 16) {
      case 0:
      case 1:
        cluster_.crash(victim);
        break;
      case 2:
        node.paused_until_ms = cluster_.now_ms + cluster_.random() % 3000;
        break;
      case 3:
      case 4:
        node.side = 1;
        break;
      case 5:
        cluster_.loss_percent = 20;
        break;
      case 6:
        cluster_.disconnect(victim, any());
        break;
      case 7:
        node.engine->fail_commits(1);
        break;
      case 8:
        node.engine->fail_reads(1);
        break;
      case 9:
        for (node_index i = 0; i < cluster_.nodes.size(); ++i)
          cluster_.crash(i);
        heal();
        break;
      case 10:
        change_members(victim);
        break;
      case 11:
        damage_disk(victim);
        break;
      case 12:
        node.clock_ahead_ms = cluster_.random() % 2 * 2000;
        break;
      case 13:
        cluster_.worker_of(victim, key).paused_until_ms
          = cluster_.now_ms + cluster_.random() % 3000;
        break;
      default:
        cluster_.broken_lines.emplace(victim, any());
        break;
    }
  }

private:
  const core::keyspace& keyspace() const {
    return cluster_.newest().keyspaces().front();
  }
  core::member newcomer(node_index neighbour) {
    return core::test::make_member("new"
                                     + std::to_string(cluster_.views.size()),
                                   cluster_.newest().at(neighbour).data_centre);
  }

  void change_members(node_index victim) {
    const auto* change = cluster_.newest().change();
    auto draw = cluster_.random() % 3;
    core::alter_keyspace replication;
    replication.name = "default";
    replication.replication = {cluster_.chance(50) ? 3U : 5U, {}};
    if (change != nullptr && change->kind != core::change_kind::replace)
      cluster_.decide(core::cancel_change{change->member});
    else if (draw == 0)
      cluster_.decide(core::add_member{newcomer(victim)});
    else if (draw == 1)
      cluster_.decide(core::leave_member{cluster_.newest().at(victim).id});
    else
      cluster_.decide(replication);
  }

  /// One disk at a time is lost, or goes back to an old copy of itself.
  void damage_disk(node_index victim) {
    if (!is_settled() || !cluster_.is_member(victim))
      return;
    auto id = cluster_.newest().at(victim).id;
    auto& node = cluster_.nodes[victim];
    if (cluster_.chance(25)) {
      cluster_.crash(victim);
      lost_ = victim;
      COVEY_CHECK(cluster_.decide(core::replace_member{id, newcomer(victim)}));
    } else if (auto copy = old_disks_.extract(victim)) {
      cluster_.crash(victim);
      *node.disk = copy.mapped();
      if (bug_ != core::raft::planted_bug::keep_voter_id)
        cluster_.decide(core::replace_voter{id, cluster_.random() | 1});
      node.view = cluster_.views.size() - 1;
      cluster_.start(victim);
    } else {
      for (node_index i = 0; i < cluster_.nodes.size(); ++i)
        old_disks_.emplace(i, *cluster_.nodes[i].disk);
    }
  }

  partition_cluster& cluster_;
  core::raft::planted_bug bug_;
  std::optional<node_index> lost_;
  std::map<node_index, storage::memory_disk> old_disks_;
};

} // namespace covey::test
