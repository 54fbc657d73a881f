#include "covey/actors/coordinator/replica_router.hpp"

#include "covey/core/leaderless/records/context_token.hpp"

#include <algorithm>
#include <array>

namespace covey {

namespace {

// Replicas are sorted by a key with these fields, from the lowest bit up: the
// place, the distance from this node, a cost for latency, and these flags.
constexpr int distance_shift = 8;
constexpr int cost_shift = 24;
constexpr int flags_shift = 32;
constexpr uint64_t remote_flag = uint64_t{1} << flags_shift;
/// A replica only before or only after a move.
constexpr uint64_t moving_flag = remote_flag << 1;
constexpr uint64_t catching_up_flag = remote_flag << 2;
constexpr uint64_t suspected_flag = remote_flag << 3;

/// Small differences are noise, and following them would send all reads to one
/// replica.
bool is_much_slower(uint64_t own_us, uint64_t other_us) {
  constexpr uint64_t noise_us = 1'000;
  return own_us > 2 * other_us + noise_us;
}

} // namespace

replica_router::replica_router(node_context_ptr node,
                               std::vector<replica_actor> shards,
                               uint64_t arrival_us)
  : node_(std::move(node)), self_(node_->self), arrival_us_(arrival_us),
    shards_(std::move(shards)), shard_batches_(shards_.size()) {
  set_view(node_->newest_view());
}

void replica_router::set_view(view_ptr next) {
  view_ = std::move(next);
  last_keyspace_ = nullptr;
  const auto& members = view_->epoch().members;
  peers_.resize(members.size(),
                peer{replica_actor{}, {}, node_->wall_us() + arrival_us_});
  latencies_.resize(members.size());
  for (auto m : view_->renewed()) {
    peers_[m].link = replica_actor{};
    latencies_.reset(m);
  }
  one_data_centre_
    = std::all_of(members.begin(), members.end(), [&](const auto& m) {
        return m.data_centre == members.front().data_centre;
      });
  for (core::member_index m = 0; m < peers_.size(); ++m)
    classify(m);
}

void replica_router::set_liveness(liveness_ptr next) {
  liveness_ = std::move(next);
  any_disk_full_ = std::any_of(liveness_->members.begin(),
                               liveness_->members.end(), [](const auto& m) {
                                 return m.disk_full;
                               });
  for (core::member_index m = 0; m < peers_.size(); ++m)
    classify(m);
}

void replica_router::set_link(core::member_index m, replica_actor link) {
  if (link != nullptr)
    peers_.at(m).expected_until_us = 0;
  peers_.at(m).link = std::move(link);
  classify(m);
}

void replica_router::classify(core::member_index m) {
  ++generation_;
  auto& x = peers_[m];
  if (m == self_) {
    x.is_reachable = x.takes_writes = true;
    return;
  }
  auto is_up = liveness_->state_of(m) == core::health::up;
  auto is_local = view_->at(m).data_centre == node_->me().data_centre;
  x.is_reachable = x.link != nullptr;
  x.takes_writes = x.is_reachable && is_up && !liveness_->stalled(m);
  // Any other member costs more than this node.
  x.tier
    = uint64_t{1} << cost_shift | (is_local ? 0 : remote_flag)
      | (liveness_->catching_up(m) || liveness_->is_sick(m) ? catching_up_flag
                                                            : 0)
      | (is_up ? 0 : suspected_flag);
}

core::home_set
replica_router::unreachable(const core::preference_list& list) const {
  core::home_set result = 0;
  for (uint32_t i = 0; i < list.homes; ++i)
    if (!reachable(list[i]))
      result |= core::only(i);
  return result;
}

bool replica_router::expects_replica(const core::preference_list& list,
                                     uint64_t now_us) const {
  return std::any_of(
    list.begin(), list.begin() + list.homes, [&](core::member_index m) {
      // A joining node restarts, and appears to be down meanwhile.
      auto expected = view_->at(m).state == core::member_state::joining
                      || liveness_->state_of(m) == core::health::up;
      return !reachable(m) && expected && now_us < peers_[m].expected_until_us;
    });
}

uint64_t replica_router::latency_of(core::member_index m) const {
  auto mean = latencies_.read_mean_us(m);
  return mean != 0 ? mean : node_->cluster.peers[m].round_trip_us.load();
}

core::home_order replica_router::rank(const core::preference_list& list) const {
  constexpr uint32_t member_bits = 11;
  static_assert(core::max_members < 1 << member_bits);
  if (list.homes > 63 / member_bits || list.moves())
    return sort_replicas(list);
  uint64_t key = 0;
  size_t hash = 0;
  for (uint32_t i = 0; i < list.homes; ++i) {
    key = key << member_bits | (list[i] + 1u);
    hash = 3 * hash + list[i];
  }
  key = key << 1 | (node_->disk.catching_up.load() ? 1 : 0);
  auto& cached = ranks_[hash % ranks_.size()];
  if (cached.generation != generation_ || cached.key != key)
    cached = {generation_, key, sort_replicas(list)};
  return cached.order;
}

core::home_order
replica_router::sort_replicas(const core::preference_list& list) const {
  COVEY_CHECK(list.homes <= core::home_order::capacity);
  std::array<uint64_t, core::home_order::capacity> keys;
  core::home_set reached = 0;
  core::home_set others = 0;
  uint64_t fastest_us = UINT32_MAX;
  uint64_t slowest_us = 0;
  // Among equals a replica prefers the members that follow it, whatever the
  // key. A batch then needs fewer messages, and each member is preferred by
  // another.
  auto counts_distance = is_replica(list);
  for (uint32_t i = 0; i < list.homes; ++i) {
    auto m = list[i];
    if (!reachable(m))
      continue;
    reached |= core::only(i);
    keys[i] = peers_[m].tier | i;
    if (!core::contains(list.before & list.after, i))
      keys[i] |= moving_flag;
    if (m == self_) {
      auto has_sick_disk
        = node_->cluster.peers[m].sickness == core::sickness::disk;
      keys[i]
        |= node_->disk.catching_up || has_sick_disk ? catching_up_flag : 0;
      continue;
    }
    others |= core::only(i);
    if (counts_distance)
      keys[i] |= uint64_t{static_cast<core::member_index>(m - self_)}
                 << distance_shift;
    auto latency_us = latency_of(m);
    fastest_us = std::min(fastest_us, latency_us);
    slowest_us = std::max(slowest_us, latency_us);
  }
  // Latency decides between members with the same flags.
  if (is_much_slower(slowest_us, fastest_us))
    for (auto i : core::places_in(others)) {
      auto own_us = latency_of(list[i]);
      for (auto j : core::places_in(others))
        if (keys[j] >> flags_shift == keys[i] >> flags_shift
            && is_much_slower(own_us, latency_of(list[j]))) {
          keys[i] += static_cast<uint64_t>(64 - __builtin_clzll(own_us))
                     << cost_shift;
          break;
        }
    }
  // Insertion sort, for so few.
  core::home_order result;
  for (auto i : core::places_in(reached)) {
    result.push_back(i);
    auto* at = result.end() - 1;
    for (; at != result.begin() && keys[at[-1]] > keys[i]; --at)
      *at = at[-1];
    *at = i;
  }
  return result;
}

} // namespace covey
