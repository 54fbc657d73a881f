#include "covey/core/linearizable/host_monitor.hpp"

namespace covey::core {

host_monitor::news host_monitor::heard(member_index peer,
                                       const frame_header& header) {
  peer_host host{peer, header.sender};
  if (header.life == 0)
    return heard_.erase(host) != 0 ? news::lost : news::none;
  auto [i, is_new] = heard_.try_emplace(host);
  auto before = i->second.header;
  i->second = {header, ticks_};
  if (!is_new && before.life != header.life)
    return news::lost;
  return is_new || before.epoch != header.epoch ? news::changed : news::none;
}

void host_monitor::disconnected(member_index peer) {
  auto i = heard_.lower_bound({peer, {}});
  while (i != heard_.end() && i->first.member == peer)
    i = heard_.erase(i);
}

bool host_monitor::is_alive(member_index peer,
                            const partition_id& partition) const {
  for (auto i = heard_.lower_bound({peer, {}});
       i != heard_.end() && i->first.member == peer; ++i)
    if (i->first.share.has(partition))
      return true;
  return false;
}

std::vector<peer_host> host_monitor::tick(bool excuses_silence) {
  ++ticks_;
  if (excuses_silence)
    for (auto& [host, last] : heard_)
      last.tick = ticks_;
  std::vector<peer_host> silent;
  for (const auto& [host, last] : heard_)
    if (ticks_ >= last.tick + timeout_ticks_)
      silent.push_back(host);
  for (const auto& host : silent)
    heard_.erase(host);
  return silent;
}

} // namespace covey::core
