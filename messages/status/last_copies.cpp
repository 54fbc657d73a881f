#include "covey/messages/status/last_copies.hpp"

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/status/change_obstacles.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace covey {

namespace {

using status_replies = std::vector<wire::StatusReply>;

/// Empty if the member is up and has its data.
std::string why_member_is_unsound(const wire::MemberStatus& m,
                                  const status_replies& replies) {
  auto own = std::find_if(replies.begin(), replies.end(), [&m](const auto& x) {
    return x.node() == m.name();
  });
  // A member that is being replaced is down, and its successor responds.
  if (!m.up() || own == replies.end())
    return m.name() + " is not up";
  if (has_failing_storage(*own))
    return m.name() + " has storage errors too";
  if (statistic_named(*own, "disk.in_doubt") != 0)
    return m.name() + " is missing data too";
  return {};
}

/// The fewest replicas that acknowledge a write at QUORUM or LOCAL_QUORUM in
/// any leaderless keyspace.
size_t smallest_quorum(const wire::StatusReply& status) {
  size_t result = SIZE_MAX;
  for (const auto& keyspace : status.keyspaces()) {
    auto spec = core::parse_replication(keyspace.replication());
    if (keyspace.cache_mb() != 0 || keyspace.partitions() != 0 || !spec)
      continue;
    result = std::min<size_t>(result, spec->replicas() / 2 + 1);
    for (const auto& [data_centre, replicas] : spec->per_data_centre)
      result = std::min<size_t>(result, replicas / 2 + 1);
  }
  return result;
}

std::string why_members_need_copy(const std::string& member, copy_state state,
                                  const status_replies& others) {
  auto is_listed = false;
  size_t voters = 1;
  size_t sound = 0;
  std::string first_problem;
  for (const auto& m : others.front().members()) {
    is_listed = is_listed || m.name() == member;
    if (m.name() == member
        || m.state() == static_cast<uint32_t>(core::member_state::joining))
      continue;
    ++voters;
    auto problem = why_member_is_unsound(m, others);
    sound += problem.empty() ? 1 : 0;
    if (first_problem.empty())
      first_problem = std::move(problem);
  }
  if (!is_listed)
    return "the cluster has no member " + member;
  if (voters < 3)
    return "the cluster has fewer than three members";
  if (state == copy_state::damaged && 2 * sound > voters
      && voters - sound < smallest_quorum(others.front()))
    return {};
  return first_problem;
}

std::string why_partitions_need_copy(const std::string& member,
                                     const status_replies& others) {
  partition_table table{others.front()};
  std::map<std::pair<std::string, uint32_t>, uint32_t> copies;
  auto votes = [](const wire::PartitionStatus& x, const std::string& name) {
    return std::count(x.voters().begin(), x.voters().end(), name) != 0;
  };
  for (const auto& reply : others) {
    table.add(reply);
    for (const auto& x : reply.partitions())
      if (x.has_copy() && votes(x, reply.node()))
        ++copies[{x.keyspace(), x.partition()}];
  }
  for (const auto& [keyspace, partitions] : table.keyspaces())
    for (const auto& x : partitions)
      if ((x.voter_count() == 0 || votes(x, member))
          && 2 * copies[{keyspace, x.partition()}] <= x.voter_count())
        return ("partition " + std::to_string(x.partition()) + " of keyspace "
                + keyspace + " has no majority without ")
          .append(member);
  return {};
}

} // namespace

std::string why_copy_is_needed(const std::string& member, copy_state state,
                               const std::vector<wire::StatusReply>& others) {
  if (auto why = why_members_need_copy(member, state, others); !why.empty())
    return why;
  for (const auto& keyspace : others.front().keyspaces()) {
    // A cache has nothing on disk.
    if (keyspace.cache_mb() != 0 || keyspace.partitions() != 0)
      continue;
    auto spec = core::parse_replication(keyspace.replication());
    if (!spec || spec->replicas() < 2)
      return "keyspace " + keyspace.name() + " has only one replica";
  }
  return why_partitions_need_copy(member, others);
}

} // namespace covey
