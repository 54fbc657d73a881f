#include "covey/core/linearizable/host_monitor.hpp"

namespace covey::core {

namespace {

/// No transfer excuses a longer silence.
constexpr uint64_t max_excused_ticks = 10'000 / raft::tick_ms;
/// A longer round trip is a fault, which must not delay failovers any further.
constexpr uint32_t max_round_trip_ms = 2000;

} // namespace

host_monitor::news host_monitor::heard(member_index peer,
                                       const frame_header& header) {
  peer_host host{peer, header.sender};
  if (header.life == 0)
    return heard_.erase(host) != 0 ? news::lost : news::none;
  auto [i, is_new] = heard_.try_emplace(host);
  auto before = i->second.header;
  i->second = {header, ticks_, own_ms()};
  if (!is_new && before.life != header.life)
    return news::lost;
  if (is_new)
    return news::changed;
  return before.epoch != header.epoch ? news::new_epoch : news::none;
}

void host_monitor::disconnected(member_index peer) {
  auto i = heard_.lower_bound({peer, {}});
  while (i != heard_.end() && i->first.member == peer)
    i = heard_.erase(i);
}

const host_monitor::contact*
host_monitor::find(member_index peer, const partition_id& partition) const {
  for (auto i = heard_.lower_bound({peer, {}});
       i != heard_.end() && i->first.member == peer; ++i)
    if (i->first.share.has(partition))
      return &i->second;
  return nullptr;
}

bool host_monitor::is_alive(member_index peer,
                            const partition_id& partition) const {
  return find(peer, partition) != nullptr;
}

uint64_t host_monitor::heard_ms(member_index peer,
                                const partition_id& partition) const {
  const auto* last = find(peer, partition);
  return last != nullptr ? last->heard_ms : 0;
}

uint64_t host_monitor::majority_ms(member_index peer,
                                   const partition_id& partition) const {
  const auto* last = find(peer, partition);
  if (last == nullptr || last->heard_ms < last->header.majority_age_ms)
    return 0;
  return is_planted(settings_.planted, raft::planted_bug::ignore_majority_age)
           ? last->heard_ms
           : last->heard_ms - last->header.majority_age_ms;
}

std::optional<member_index>
host_monitor::connected_peer(member_index self, uint64_t random) const {
  for (size_t i = 0; i < links_.size(); ++i)
    if (auto m = static_cast<member_index>((random + i) % links_.size());
        m != self && is_connected(m))
      return m;
  return std::nullopt;
}

bool host_monitor::excuses(member_index peer, const contact& last) const {
  // While heartbeats arrive, the transfer is not what holds up a message.
  auto ticks = ticks_ - last.tick;
  return ticks > settings_.heartbeat_ticks && ticks <= max_excused_ticks
         && is_transferring(peer);
}

bool host_monitor::excuses_silence(member_index peer,
                                   const partition_id& partition) const {
  const auto* last = is_transferring(peer) ? find(peer, partition) : nullptr;
  return last != nullptr && excuses(peer, *last);
}

std::vector<peer_host> host_monitor::tick(const std::vector<link_state>& links,
                                          uint64_t now_ms) {
  ++ticks_;
  links_.resize(links.size());
  uint32_t longest_ms = 0;
  unfit_.clear();
  for (size_t m = 0; m < links.size(); ++m) {
    if (links[m].transfer_progress != links_[m].state.transfer_progress)
      links_[m].transfers_until = ticks_ + settings_.timeout_ticks();
    links_[m].state = links[m];
    if (links[m].as_leader != fitness::fit)
      unfit_.emplace_back(static_cast<member_index>(m), links[m].as_leader);
    if (links[m].is_down)
      links_[m].transfers_until = 0;
    else
      longest_ms = std::max(longest_ms, links[m].round_trip_ms);
  }
  settings_.round_trip_ms = std::min(longest_ms, max_round_trip_ms);
  clock_.tick(now_ms, timeout_ms());
  std::vector<peer_host> silent;
  for (auto& [host, last] : heard_)
    if (!excuses(host.member, last)
        && ++last.silent_ticks >= settings_.timeout_ticks())
      silent.push_back(host);
  for (const auto& host : silent)
    heard_.erase(host);
  return silent;
}

} // namespace covey::core
