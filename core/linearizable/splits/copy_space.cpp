#include "covey/core/linearizable/splits/copy_space.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t bytes_per_room_mb = 1 << 20;

uint64_t room_of(const std::vector<uint64_t>& room, member_index m) {
  return m < room.size() ? room[m] : UINT64_MAX;
}

bool has_room_for_replicas(const cluster_view& view, const keyspace& ks,
                           const std::vector<member_index>& short_of_room) {
  auto has_enough = [&](const std::string& data_centre, uint32_t wanted) {
    uint32_t all = 0;
    uint32_t with_room = 0;
    for (member_index m = 0; m < view.members(); ++m) {
      if (!holds_slots(view.at(m))
          || (!data_centre.empty() && view.at(m).data_centre != data_centre))
        continue;
      ++all;
      if (!std::binary_search(short_of_room.begin(), short_of_room.end(), m))
        ++with_room;
    }
    return with_room >= std::min(wanted, all);
  };
  const auto& counts = ks.replication.per_data_centre;
  return has_enough({}, ks.replication.total)
         && std::all_of(counts.begin(), counts.end(), [&](const auto& x) {
              return has_enough(x.first, x.second);
            });
}

/// Nothing unless one of the `candidates` lacks room.
std::optional<space_shortage>
shortage_among(const cluster_view& view, const keyspace& ks,
               const std::vector<member_index>& candidates,
               const copy_progress& copy) {
  auto needed
    = space_for_copy(std::max(copy.expected_bytes, copy.copied_bytes));
  std::vector<member_index> short_of_room;
  space_shortage result;
  for (member_index m = 0; m < view.members(); ++m) {
    auto at_start = room_of(copy.room_at_start, m);
    auto now = room_of(copy.room_now, m);
    if (!holds_slots(view.at(m))
        || (at_start >= needed && now >= copy_headroom(copy.copied_bytes)))
      continue;
    short_of_room.push_back(m);
    if (result.voters.size() < max_replicas)
      result.voters.push_back(voter_of(view.at(m)));
    if (result.reason.empty()
        && std::count(candidates.begin(), candidates.end(), m) != 0)
      result.reason
        = "the copy needs at least "
          + std::to_string((needed + bytes_per_room_mb - 1) / bytes_per_room_mb)
          + " MB of disk space, and " + view.at(m).name + " has "
          + std::to_string(std::min(at_start, now) / bytes_per_room_mb)
          + " MB above its reserve; free space or add a node";
  }
  if (result.reason.empty())
    return std::nullopt;
  std::sort(result.voters.begin(), result.voters.end());
  result.may_fit_elsewhere = has_room_for_replicas(view, ks, short_of_room);
  return result;
}

} // namespace

std::optional<space_shortage> shortage_at_target(const cluster_view& view,
                                                 const placed_keyspace& ks,
                                                 const copy_progress& copy) {
  const auto& merge = ks.layout.merge;
  auto target = merge ? merge->target : ks.layout.pending.value().target.id;
  auto result = shortage_among(
    view, ks, partition_placement{view}.holders(ks, target), copy);
  if (result && merge)
    result->may_fit_elsewhere = false;
  return result;
}

std::optional<space_shortage>
shortage_for_split(const cluster_view& view, const keyspace& ks, uint64_t bytes,
                   const std::vector<uint64_t>& room) {
  const auto& counts = ks.replication.per_data_centre;
  std::vector<member_index> candidates;
  for (member_index m = 0; m < view.members(); ++m)
    if (counts.empty() || counts.count(view.at(m).data_centre) != 0)
      candidates.push_back(m);
  auto result = shortage_among(view, ks, candidates, {bytes, 0, room, room});
  return result && !result->may_fit_elsewhere ? result : std::nullopt;
}

} // namespace covey::core
