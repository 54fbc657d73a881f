#include "covey/actors/coordinator/replica_router.hpp"

#include "covey/core/leaderless/records/context_token.hpp"

#include <algorithm>
#include <array>

namespace covey {

replica_router::replica_router(node_context_ptr node,
                               std::vector<replica_actor> shards,
                               uint64_t arrival_us)
  : node_(std::move(node)), arrival_us_(arrival_us), shards_(std::move(shards)),
    shard_batches_(shards_.size()) {
  set_view(node_->newest_view());
}

void replica_router::set_view(view_ptr next) {
  view_ = std::move(next);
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
}

void replica_router::set_link(core::member_index m, replica_actor link) {
  if (link != nullptr)
    peers_.at(m).expected_until_us = 0;
  peers_.at(m).link = std::move(link);
}

bool replica_router::takes_writes(core::member_index m) const {
  return m == node_->self
         || (reachable(m) && liveness_->state_of(m) == core::health::up
             && !liveness_->stalled(m));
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

std::optional<uint8_t>
replica_router::own_place(const core::preference_list& list) const {
  for (uint8_t i = 0; i < list.size; ++i)
    if (list[i] == node_->self)
      return i;
  return std::nullopt;
}

uint64_t replica_router::latency_of(core::member_index m) const {
  auto mean = latencies_.read_mean_us(m);
  return mean != 0 || m == node_->self
           ? mean
           : node_->cluster.peers[m].round_trip_us.load();
}

core::home_order replica_router::rank(const core::preference_list& list) const {
  core::home_order result;
  // In order of weight: healthy, not catching up, a replica both before and
  // after a move, in this data centre, this node.
  std::array<uint64_t, core::home_order::capacity> tier{};
  for (uint8_t i = 0; i < list.homes; ++i) {
    auto m = list[i];
    if (!reachable(m))
      continue;
    result.push_back(i);
    tier[i] = uint64_t{!core::contains(list.before & list.after, i)} << 33;
    if (m == node_->self) {
      tier[i] += uint64_t{node_->disk.catching_up.load()} << 34;
      continue;
    }
    auto remote = view_->at(m).data_centre != node_->me().data_centre;
    auto suspected = liveness_->state_of(m) != core::health::up;
    tier[i] += (uint64_t{suspected} << 35)
               + (uint64_t{liveness_->catching_up(m)} << 34)
               + (uint64_t{remote} << 32) + 1;
  }
  // Latency breaks ties. Small differences are noise, and following them would
  // send all reads to one replica.
  constexpr uint64_t noise_us = 1'000;
  auto cost = tier;
  for (auto i : result) {
    auto own = latency_of(list[i]);
    if (own <= noise_us)
      continue;
    auto fastest = own;
    for (auto j : result)
      if (tier[j] == tier[i])
        fastest = std::min(fastest, latency_of(list[j]));
    if (own > 2 * fastest + noise_us)
      cost[i] += 64 - static_cast<uint64_t>(__builtin_clzll(own));
  }
  // Among equals a replica prefers the members that follow it, whatever the
  // key. A batch then needs fewer messages, and each member is preferred by
  // another.
  auto is_replica = list.is_home(node_->self);
  auto distance = [&](uint8_t i) {
    return static_cast<core::member_index>(is_replica ? list[i] - node_->self
                                                      : 0);
  };
  // Insertion sort is stable and does not allocate.
  auto cheaper = [&](uint8_t x, uint8_t y) {
    return cost[x] != cost[y] ? cost[x] < cost[y] : distance(x) < distance(y);
  };
  for (auto* at = result.begin(); at != result.end(); ++at)
    std::rotate(std::upper_bound(result.begin(), at, *at, cheaper), at, at + 1);
  return result;
}

std::optional<uint32_t> replica_router::common_token_format() const {
  auto format = core::newest_token_format;
  for (core::member_index m = 0; m < view_->members(); ++m) {
    if (view_->at(m).state == core::member_state::removed
        || liveness_->state_of(m) == core::health::down)
      continue;
    if (!liveness_->is_met(m))
      return std::nullopt;
    format = std::min(format, liveness_->token_format(m));
  }
  return format;
}

void replica_router::enqueue(core::member_index to, replica_op&& op) {
  auto& batch = to == node_->self
                  ? shard_batches_[core::shard_of(op.slot, node_->shards)]
                  : peers_[to].batch;
  add_to_batch(batch, std::move(op));
}

} // namespace covey
