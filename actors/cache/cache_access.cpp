#include "covey/actors/cache/cache_access.hpp"

#include <algorithm>

namespace covey {

namespace {

/// For each keyspace and worker. This takes well under a millisecond.
constexpr size_t swept_buckets_per_tick = 8192;

/// A lease that has ended is probably renewed within this time, if at all.
constexpr uint64_t lease_renewal_us = 1'000'000;

/// Few clients time out sooner.
constexpr uint64_t min_pause_us = 1'000'000;
/// A worker has read what arrived during a pause within this time.
constexpr uint64_t resumption_us = 250'000;

bool is_from_earlier_era(const cache_keyspace& ks, std::string_view key,
                         uint32_t era) {
  return era
         < ks.slots.at(core::slot_of(key, ks.settings->hash_tags)).first_era;
}

} // namespace

cache_access::cache_access(node_context_ptr node,
                           std::shared_ptr<node_cache> cache)
  : node_(std::move(node)), cache_(std::move(cache)),
    view_(cache_->newest_view(*node_)) {}

void cache_access::refresh() {
  auto last_us = std::exchange(now_us_, node_->wall_us());
  // Read before the view, which must not be older than the lease's epoch.
  lease_end_us_ = cache_->lease_end_us;
  if (node_->cluster.newest_view != view_->cluster.get())
    view_ = cache_->newest_view(*node_);
  // A further delay may keep the worker from reading its sockets.
  auto pause_us = last_us < resuming_until_us_
                    ? resumption_us / 2
                    : std::max(settings().timeout_us.get(), min_pause_us);
  if (last_us != 0 && now_us_ > last_us + pause_us
      && view_->cluster->members() > 1)
    resuming_until_us_ = now_us_ + resumption_us;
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
  if (ks.settings->is_client_sharded())
    return slot_state::ready;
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

bool cache_access::has_taken_over(const cache_keyspace& ks) const {
  for (uint16_t i = 0; now_us_ < ks.slots.ready_us() && i < core::slot_count;
       ++i)
    if (state_of(ks, i) == slot_state::taking_over)
      return false;
  return true;
}

core::cache_key_page cache_access::scan(const cache_keyspace& ks,
                                        const core::cache_request& x) const {
  constexpr size_t max_page_bytes = 64 << 10;
  core::cache_key_page page{core::cache_cursor::unpack(x.expected.value_or(0))};
  auto& [owner, bucket] = page.next;
  // The slot of the request has moved, so the sender must choose another one.
  if (owner != node_->self) {
    bucket = std::max<uint64_t>(bucket, 1);
    return page;
  }
  size_t bytes = 0;
  auto add = [&](const core::item_log::entry& item) {
    if (auto key = item.key(); key.substr(0, x.payload.size()) == x.payload
                               && !is_from_earlier_era(ks, key, item.era)) {
      page.keys.push_back({core::kind_of(item.value()), std::string{key}});
      bytes += key.size();
    }
    return page.keys.size() < x.max_reply_bytes && bytes < max_page_bytes;
  };
  auto per_stripe = ks.stripes->front().lock()->bucket_count();
  auto first = std::max<uint64_t>(bucket, 1) - 1;
  auto stripe = first / per_stripe;
  if (stripe < ks.stripes->size())
    bucket
      = 1 + stripe * per_stripe
        + (*ks.stripes)[stripe].lock()->scan(first % per_stripe, now_ms_, add);
  if (bucket > per_stripe * ks.stripes->size())
    page.next = {owner + 1};
  return page;
}

core::cache_result cache_access::execute(const cache_keyspace& ks,
                                         const replica_op& op,
                                         const core::cache_request& x,
                                         uint64_t random) {
  using kind = core::cache_request::kind;
  core::cache_result result;
  auto run = [&](const core::cache_request& body, core::item_request request) {
    visit(ks, op.slot, op.key, request, [&](core::item_access& key) {
      result = core::execute(body, key, *node_->procedures, random);
    });
  };
  if (x.what == kind::flush || (x.what == kind::invalidate && op.key.empty())) {
    flush(ks, x.expires_at_ms);
    result.bytes = encode(core::reply::ok());
  } else if (x.what == kind::invalidate) {
    if (auto write = core::decode_cache_request(x.payload))
      run(*write, {true});
    result = {};
  } else if (x.what == kind::scan) {
    result.bytes = encode(scan(ks, x));
  } else if (x.what == kind::count) {
    uint64_t items = 0;
    for (auto& stripe : *ks.stripes)
      items += stripe.lock()->totals().items;
    result.bytes = encode(core::reply::integer(static_cast<int64_t>(items)));
  } else {
    auto port = core::port_report::unpack(
      x.what == kind::item_call ? x.expected.value_or(0) : 0);
    if (!cache_->has_heard(port))
      cache_->hear(port, now_us_);
    run(x, {false, port.source, !x.is_read});
  }
  return result;
}

void cache_access::sweep() {
  auto& worker = node_->worker;
  core::item_totals totals;
  uint64_t limit_bytes = 0;
  for (const auto& ks : view_->keyspaces) {
    limit_bytes += uint64_t{ks.settings->cache_mb} << 20;
    auto is_dropped = [&ks](std::string_view key, uint32_t era) {
      return is_from_earlier_era(ks, key, era);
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
