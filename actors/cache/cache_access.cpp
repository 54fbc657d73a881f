#include "covey/actors/cache/cache_access.hpp"

#include <algorithm>

namespace covey {

namespace {

/// For each keyspace and worker. This takes well under a millisecond.
constexpr size_t swept_buckets_per_tick = 8192;

/// A lease that has ended is probably renewed within this time, if at all.
constexpr uint64_t lease_renewal_us = 1'000'000;

} // namespace

cache_access::cache_access(node_context_ptr node,
                           std::shared_ptr<node_cache> cache)
  : node_(std::move(node)), cache_(std::move(cache)),
    view_(cache_->newest_view(*node_)) {}

void cache_access::refresh() {
  now_us_ = node_->wall_us();
  // Read before the view, which must not be older than the lease's epoch.
  lease_end_us_ = cache_->lease_end_us;
  if (node_->cluster.newest_view != view_->cluster.get())
    view_ = cache_->newest_view(*node_);
  if (view_->keyspaces.empty())
    return;
  const auto& clocks = node_->cluster.clocks;
  auto ahead_us = node_->machine_ahead_us();
  now_ms_ = (now_us_ + static_cast<uint64_t>(clocks.earliest(ahead_us))) / 1000;
  latest_ms_ = std::max(
    now_ms_, (now_us_ + static_cast<uint64_t>(clocks.latest(ahead_us))) / 1000);
}

cache_access::slot_state cache_access::state_of(const cache_keyspace& ks,
                                                uint16_t slot) const {
  const auto& x = ks.slots.at(slot);
  if (x.owner != node_->self)
    return slot_state::remote;
  if (now_us_ >= lease_end_us_)
    return now_us_ < lease_end_us_ + lease_renewal_us ? slot_state::renewing
                                                      : slot_state::unconfirmed;
  return x.is_released(now_us_, cache_->adopted[x.previous])
           ? slot_state::ready
           : slot_state::taking_over;
}

void cache_access::flush(const cache_keyspace& ks, uint64_t at_ms) const {
  for (auto& stripe : *ks.stripes)
    stripe.lock()->flush(at_ms, now_ms_);
}

void cache_access::sweep() {
  auto& worker = node_->worker;
  core::item_totals totals;
  uint64_t limit_bytes = 0;
  for (const auto& ks : view_->keyspaces) {
    limit_bytes += uint64_t{ks.settings->cache_mb} << 20;
    auto is_dropped = [&ks](std::string_view key, uint32_t era) {
      auto slot = core::slot_of(key, ks.settings->hash_tags);
      return era < ks.slots.at(slot).first_era;
    };
    auto count = ks.stripes->size();
    auto own = (count + worker.count() - 1) / worker.count();
    for (size_t i = worker.index; i < count; i += worker.count()) {
      auto log = (*ks.stripes)[i].lock();
      log->sweep(swept_buckets_per_tick / own, now_ms_, ks.slots.era(),
                 is_dropped);
      totals.items += log->totals().items;
      totals.bytes += log->totals().bytes;
      worker.counters.cache_evictions += log->take_evictions();
    }
  }
  worker.counters.cache_items = totals.items;
  worker.counters.cache_item_bytes = totals.bytes;
  worker.counters.cache_limit_bytes = worker.index == 0 ? limit_bytes : 0;
}

} // namespace covey
