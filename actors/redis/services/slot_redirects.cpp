#include "covey/actors/redis/services/slot_redirects.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/services/slot_map.hpp"

namespace covey::redis {

namespace {

constexpr uint64_t redirect_refresh_us = 100'000;
constexpr uint64_t settled_leader_us = 1'000'000;

} // namespace

void slot_redirects::refresh(uint32_t keyspace, destinations& known,
                             uint64_t now_us) {
  auto old = std::exchange(known, {});
  for (const auto& run : runs_of_other_leaders(host_, keyspace)) {
    auto before = old.find(run.first);
    auto is_same = before != old.end() && before->second.member == run.home;
    known[run.first]
      = {run.last, run.home, is_same ? before->second.since_us : now_us};
  }
}

void slot_redirects::tick() {
  auto now_us = host_.now_us();
  if (keyspaces_.empty() || now_us < next_refresh_us_)
    return;
  next_refresh_us_ = now_us + redirect_refresh_us;
  for (auto i = keyspaces_.begin(); i != keyspaces_.end();) {
    refresh(i->first, i->second, now_us);
    i = has_leaders(host_, i->first) ? std::next(i) : keyspaces_.erase(i);
  }
}

std::optional<core::reply>
slot_redirects::redirect(const redis_client& client,
                         const redis_request& request) {
  auto keys = request.keys();
  // A client that only publishes must learn of new masters too. Subscribers
  // stay where they are, because some libraries would not subscribe again.
  if (request.spec->has(flag::sharded))
    keys.emplace_back(request.arguments[1]);
  if (keys.empty() || (client.accepts_stale_reads && !request.spec->writes))
    return std::nullopt;
  auto [entry, is_new]
    = keyspaces_.try_emplace(host_.keyspace_id_of(client.database));
  if (is_new)
    refresh(entry->first, entry->second, host_.now_us());
  auto slot = core::slot_of(keys.front(), true);
  auto after = entry->second.upper_bound(slot);
  if (after == entry->second.begin())
    return std::nullopt;
  const auto& to = std::prev(after)->second;
  if (slot > to.last_slot || host_.now_us() < to.since_us + settled_leader_us
      || !host_.is_up(to.member))
    return std::nullopt;
  auto port = host_.shared().cluster_ports.at(to.member).load();
  if (port == 0)
    return std::nullopt;
  return core::reply::error("MOVED " + std::to_string(slot) + ' '
                            + host_.redis_address(to.member) + ':'
                            + std::to_string(port));
}

} // namespace covey::redis
