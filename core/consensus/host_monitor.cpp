#include "covey/core/consensus/host_monitor.hpp"

namespace covey::core {

host_monitor::news host_monitor::heard(member_index peer,
                                       const frame_header& header) {
  if (header.life == 0)
    return heard_.erase(peer) != 0 ? news::lost : news::none;
  auto [i, is_new] = heard_.try_emplace(peer);
  auto before = i->second.header;
  i->second = {header, ticks_};
  if (!is_new && before.life != header.life)
    return news::lost;
  return is_new || before.epoch != header.epoch ? news::changed : news::none;
}

std::vector<member_index> host_monitor::tick() {
  ++ticks_;
  std::vector<member_index> silent;
  for (const auto& [peer, last] : heard_)
    if (ticks_ >= last.tick + timeout_ticks_)
      silent.push_back(peer);
  for (auto peer : silent)
    heard_.erase(peer);
  return silent;
}

} // namespace covey::core
