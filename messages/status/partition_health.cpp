#include "covey/messages/status/partition_health.hpp"

#include "covey/core/cluster/ring/slot.hpp"

#include <algorithm>
#include <tuple>

namespace covey {

namespace {

/// Why the partition is degraded, or nothing.
std::string replica_problem(const wire::PartitionStatus& x) {
  const auto& voters = x.voters();
  auto lacks_voter = x.voter_count() > static_cast<uint32_t>(voters.size());
  for (const auto& follower : x.followers()) {
    // A replica that moves keeps its old copy until the new one is complete.
    auto is_extra = x.reconfiguring() && !lacks_voter
                    && std::find(voters.begin(), voters.end(), follower.name())
                         == voters.end();
    if (!follower.responds())
      return follower.name() + " does not respond";
    if (follower.receives_snapshot() && !is_extra)
      return follower.name() + " is receiving a snapshot";
  }
  if (lacks_voter)
    return "a voter was removed or has lost its disk";
  return {};
}

std::string leaderless_text(const wire::PartitionStatus& x) {
  if (x.voter_count() == 0)
    return "no leader, and no replica with a copy is running";
  auto result = "no leader; needs " + std::to_string(x.voter_count() / 2 + 1)
                + " of its " + std::to_string(x.voter_count()) + " voters:";
  for (const auto& name : x.voters())
    result += ' ' + name;
  for (auto i = static_cast<uint32_t>(x.voters_size()); i < x.voter_count();
       ++i)
    result += " (lost)";
  return result;
}

auto rank_of_replica(const wire::PartitionStatus& x) {
  return std::tuple{!x.leader().empty(), x.has_copy(), x.term(), x.applied()};
}

} // namespace

std::vector<wire::KeyspaceStatus::Range>
ranges_of(const wire::KeyspaceStatus& x) {
  if (!x.ranges().empty())
    return {x.ranges().begin(), x.ranges().end()};
  std::vector<wire::KeyspaceStatus::Range> result(x.partitions());
  for (uint32_t i = 0; i < x.partitions(); ++i) {
    result[i].set_partition(i);
    result[i].set_first_slot(i * core::slot_count / x.partitions());
    result[i].set_end_slot((i + 1) * core::slot_count / x.partitions());
  }
  return result;
}

std::string partition_state(const wire::PartitionStatus& x) {
  if (x.leader().empty())
    return "leaderless";
  if (!replica_problem(x).empty())
    return "degraded";
  return x.reconfiguring() ? "reconfiguring" : "healthy";
}

std::string partition_problem(const wire::PartitionStatus& x) {
  return x.leader().empty() ? leaderless_text(x) : replica_problem(x);
}

std::string split_wait(const wire::PartitionStatus& x) {
  if (x.split_awaits_snapshots())
    return "waiting for a backup or scan to end, or for five minutes if it was "
           "killed";
  return x.split_awaits_locks()
           ? "waiting for transactions to release their locks"
           : "";
}

std::string partition_remarks(const wire::PartitionStatus& x,
                              const std::string& better_data_centre) {
  auto result = partition_problem(x);
  auto add = [&result](const std::string& text) {
    result += (result.empty() ? "" : "; ") + text;
  };
  if (x.oldest_lock_ms() > old_lock_ms)
    add("a transaction has held its locks for "
        + std::to_string(x.oldest_lock_ms() / 1000) + " s");
  if (!x.split_obstacle().empty())
    add(x.split_obstacle());
  if (!better_data_centre.empty())
    add("its leader " + x.leader() + " is not in data centre "
        + better_data_centre);
  return result;
}

partition_table::partition_table(const wire::StatusReply& status) {
  for (const auto& k : status.keyspaces())
    for (const auto& range : ranges_of(k)) {
      auto& partitions = keyspaces_[k.name()];
      places_[{k.name(), range.partition()}] = partitions.size();
      partitions.emplace_back().set_partition(range.partition());
    }
}

void partition_table::add(const wire::StatusReply& reply) {
  for (auto x : reply.partitions()) {
    auto place = places_.find({x.keyspace(), x.partition()});
    if (place == places_.end())
      continue;
    // A follower may not have noticed yet that its leader is gone.
    if (x.leader() != reply.node())
      x.clear_leader();
    auto& best = keyspaces_[x.keyspace()][place->second];
    if (rank_of_replica(best) < rank_of_replica(x))
      best = std::move(x);
  }
}

const wire::PartitionStatus* partition_table::find(const std::string& keyspace,
                                                   uint32_t partition) const {
  auto place = places_.find({keyspace, partition});
  return place == places_.end() ? nullptr
                                : &keyspaces_.at(keyspace)[place->second];
}

} // namespace covey
