#include "covey/actors/cache/cache_failover.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

constexpr uint64_t owner_check_period_us = 40'000;
constexpr uint64_t owner_proposal_pause_us = 250'000;
constexpr uint64_t owner_proposal_timeout_us = 10'000'000;
/// In this time, the new owners ask whether this node has released its slots.
constexpr uint64_t handover_linger_us = 150'000;

} // namespace

cache_failover::cache_failover(cache_host_actor::pointer self,
                               node_context_ptr node,
                               std::shared_ptr<node_cache> cache,
                               epoch_keeper_actor keeper)
  : self_(self), node_(std::move(node)), cache_(std::move(cache)),
    keeper_(std::move(keeper)), watch_(node_->self) {}

void cache_failover::propose(core::suspend_cache_owners change) {
  next_proposal_us_ = UINT64_MAX;
  auto finish = [this](errc code) {
    next_proposal_us_ = node_->wall_us() + owner_proposal_pause_us;
    // Without a majority, no handover is possible.
    if (code == errc::unavailable)
      end_handover();
  };
  self_
    ->request(keeper_, std::chrono::microseconds{owner_proposal_timeout_us},
              epoch_proposal{std::move(change), false,
                             node_->wall_us() + owner_proposal_timeout_us})
    .then(
      [finish](const epoch_outcome& outcome) {
        finish(outcome.code);
      },
      [finish](const caf::error&) {
        finish(errc::timed_out);
      });
}

bool cache_failover::has_handed_over(const core::epoch& current,
                                     uint64_t now_us) {
  if (!current.members[node_->self].is_cache_suspended)
    return next_proposal_us_ != UINT64_MAX;
  for (core::member_index m = 0; m < current.members.size(); ++m)
    if (const auto& peer = node_->cluster.peers[m];
        peer.up && peer.health == 0
        && cache_->adopted.at(m) < current.id.number)
      return false;
  if (announced_us_ == 0)
    announced_us_ = now_us;
  return now_us >= announced_us_ + handover_linger_us;
}

void cache_failover::end_handover() {
  if (auto done = std::exchange(on_handed_over_, nullptr))
    done();
}

void cache_failover::tick(const cache_view& view, uint64_t now_us) {
  if (!view.has_owners) {
    node_->worker.counters.cache_suspended_members = 0;
    return end_handover();
  }
  if (now_us < next_check_us_)
    return;
  next_check_us_ = now_us + owner_check_period_us;
  cache_->watch_ports(*node_);
  const auto& current = view.cluster->epoch();
  watch_.advance(current, now_us, now_us < cache_->lease_end_us);
  node_->worker.counters.cache_suspended_members = static_cast<uint64_t>(
    std::count_if(current.members.begin(), current.members.end(),
                  [](const core::member& x) {
                    return x.is_cache_suspended;
                  }));
  auto health_of = [this](core::member_index m) {
    return static_cast<core::health>(node_->cluster.peers[m].health.load());
  };
  auto is_slow = [&](core::member_index m) {
    core::sickness cause = node_->cluster.peers[m].sickness;
    return cause != core::sickness::none && cause != core::sickness::disk
           && core::repels_clients(cause, view.cluster->spans_data_centres());
  };
  auto change
    = watch_.decide(current, {health_of, now_us >= view.ready_us, is_stopping_,
                              cache_->settings().fails_over, is_slow});
  if (change && now_us >= next_proposal_us_)
    propose(std::move(*change));
  else if (!change && is_stopping_ && has_handed_over(current, now_us))
    end_handover();
}

} // namespace covey
