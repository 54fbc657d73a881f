#include "covey/messages/partition_health.hpp"

#include "covey/core/cluster/ring/slot.hpp"

#include <tuple>

namespace covey {

namespace {

/// Why the partition is degraded, or nothing.
std::string replica_problem(const wire::PartitionStatus& x) {
  for (const auto& follower : x.followers()) {
    if (!follower.responds())
      return follower.name() + " does not respond";
    if (follower.receives_snapshot())
      return follower.name() + " is receiving a snapshot";
  }
  if (x.voter_count() > static_cast<uint32_t>(x.voters_size()))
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
