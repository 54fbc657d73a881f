#include "covey/actors/cluster/self_check.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

uint32_t saturated_ms(uint64_t ms) {
  return static_cast<uint32_t>(std::min<uint64_t>(ms, UINT32_MAX));
}

uint64_t delay_to_majority_ms(const node_context& node,
                              const core::cluster_view& view) {
  std::vector<core::peer_round_trip> peers;
  size_t voters = 0;
  for (core::member_index m = 0; m < view.members(); ++m) {
    if (!core::votes(view.at(m)))
      continue;
    ++voters;
    if (const auto& peer = node.cluster.peers[m]; m != node.self && peer.up)
      peers.push_back({peer.round_trip_us / 1000,
                       view.at(m).data_centre != node.me().data_centre});
  }
  return core::network_delay_ms(peers, voters);
}

} // namespace

self_check::self_check(node_context_ptr node, const self_check_config& config,
                       uint64_t hung_ms)
  : node_(std::move(node)), hung_ms_(hung_ms), lateness_(config.tick_ms),
    diagnosis_(config.min_delay_ms), lost_leaderships_(node_->worker.total(
                                       &node_counters::raft_lost_leaderships)),
    isolated_ticks_(node_->worker.total(&node_counters::raft_isolated_ticks)) {}

core::own_symptoms self_check::symptoms(const core::cluster_view& view,
                                        uint64_t now_ms) {
  core::own_symptoms result;
  for (auto* shared : {&node_->disk.syncs, &node_->disk.reads}) {
    auto meter = shared->lock();
    result.delays.disk_ms
      = std::max(result.delays.disk_ms, saturated_ms(meter->delay_ms(now_ms)));
    result.has_hung_job
      = result.has_hung_job || meter->oldest_ms(now_ms) > hung_ms_;
  }
  result.delays.network_ms = saturated_ms(delay_to_majority_ms(*node_, view));
  result.delays.cpu_ms = saturated_ms(lateness_.tick(now_ms));
  auto has_risen = [this](worker_state::counter field, uint64_t& seen) {
    auto total = node_->worker.total(field);
    return std::exchange(seen, total) < total;
  };
  result.has_lost_leadership
    = has_risen(&node_counters::raft_lost_leaderships, lost_leaderships_);
  result.was_isolated
    = has_risen(&node_counters::raft_isolated_ticks, isolated_ticks_);
  return result;
}

core::member_condition self_check::tick(const core::cluster_view& view,
                                        const core::membership& members,
                                        uint64_t now_ms) {
  std::vector<core::work_delays> peers;
  for (core::member_index m = 0; m < view.members(); ++m)
    if (const auto& peer = members.table().row(m).condition;
        m != node_->self && peer.is_known && node_->cluster.peers[m].up
        && members.view().state_of(m) != core::health::down)
      peers.push_back(peer.delays);
  auto result = diagnosis_.update(symptoms(view, now_ms), peers, now_ms);
  auto& counters = node_->worker.counters;
  counters.disk_delay_ms = result.delays.disk_ms;
  counters.network_delay_ms = result.delays.network_ms;
  counters.cpu_delay_ms = result.delays.cpu_ms;
  return result;
}

} // namespace covey
