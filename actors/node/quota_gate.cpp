#include "covey/actors/node/quota_gate.hpp"

#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/core/usage/quota_rules.hpp"

#include <algorithm>

namespace covey {

keyspace_meter& quota_gate::find_meter(uint32_t keyspace) {
  auto*& known = meters_[keyspace];
  if (known == nullptr)
    known = &node_->cluster.meters.of(keyspace);
  last_ = {keyspace, known};
  return *known;
}

std::optional<uint64_t> take_rate_turn(usage_meter& x, uint32_t max_rate,
                                       uint64_t now_us, bool can_pause) {
  double rate = max_rate;
  if (uint64_t share = x.member_millirate; share != 0)
    rate = std::min(rate, static_cast<double>(share) / 1000);
  auto paid_ns = x.paid_until_ns.load();
  std::optional<core::rate_turn> turn;
  do {
    turn = core::take_from_rate(paid_ns, now_us * 1000, rate, can_pause);
  } while (
    turn
    && !x.paid_until_ns.compare_exchange_weak(paid_ns, turn->paid_until_ns));
  if (!turn || turn->pause_ns != 0)
    ++x.rate_rejections;
  if (!turn)
    return std::nullopt;
  return turn->pause_ns != 0 ? now_us + turn->pause_ns / 1000 : 0;
}

std::optional<uint64_t> quota_gate::admit(const core::placed_keyspace& ks,
                                          bool can_pause) {
  auto& x = meter(ks.id);
  auto result
    = ks.quota.max_rate != 0
        ? take_rate_turn(x, ks.quota.max_rate, node_->wall_us(), can_pause)
        : 0;
  if (result)
    x.requests[node_->worker.index].value.fetch_add(1,
                                                    std::memory_order_relaxed);
  return result;
}

std::atomic<uint64_t>*
quota_gate::size_rejections(const core::placed_keyspace& ks) {
  if (ks.quota.max_mb == 0)
    return nullptr;
  auto& x = meter(ks.id);
  return x.is_full(ks.quota) ? &x.size_rejections : nullptr;
}

bool quota_gate::is_far_over(const core::placed_keyspace& ks) {
  return core::is_far_over_quota(meter(ks.id).total_bytes, ks.quota.max_mb);
}

bool quota_gate::is_short_of_room(core::member_index m) const {
  const auto& peer = node_->cluster.peers[m];
  // The last report of a member that is away can be hours old.
  if (m != node_->self && !peer.up)
    return false;
  auto load = peer.told.get();
  auto room = m == node_->self ? node_->disk.room.load() : load.disk_room;
  return room <= (load.disk_used + load.disk_free) / 10;
}

void quota_gate::add_room(const core::placed_keyspace& ks, uint32_t partition,
                          core::eviction_settings& out) {
  auto& x = meter(ks.id);
  out.limits = x.room.lock()->limits_of(ks, partition);
  out.refusals = &x.size_rejections;
}

std::string over_rate_text(const core::keyspace& ks) {
  return "keyspace " + ks.name + " exceeds its quota of "
         + std::to_string(ks.quota.max_rate)
         + " requests per second; retry later, or ask an administrator to "
           "raise --max-rate";
}

} // namespace covey
