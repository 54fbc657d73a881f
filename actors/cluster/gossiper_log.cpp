// What the gossiper logs of the members' health.

#include "covey/actors/cluster/gossiper.hpp"

#include <algorithm>

namespace covey {

std::string gossiper_state::name_of(core::member_index m) const {
  const auto& member = view->at(m);
  const auto& all = view->epoch().members;
  auto is_shared
    = std::any_of(all.begin(), all.end(), [&member](const auto& x) {
        return x.name == member.name && x.id != member.id
               && x.state != core::member_state::removed;
      });
  if (!is_shared)
    return member.name;
  // The same prefix as in the ID column of `covey members`.
  return member.name + " (ID " + core::to_string(member.id).substr(0, 8) + ")";
}

std::string
gossiper_state::names_of(const std::vector<core::member_index>& members) const {
  std::string result;
  for (auto m : members)
    result += (result.empty() ? "" : ", ") + name_of(m);
  return result;
}

void gossiper_state::log_health(core::member_index m) const {
  const auto& now = membership->view().members[m];
  auto peer = name_of(m);
  if (now.state == core::health::up)
    node->log->info("gossiper: {} is up, boot generation {}", peer, now.run);
  else
    node->log->warn(
      "gossiper: {} is {}, boot generation {}: reported unreachable by {}",
      peer, now.state == core::health::down ? "down" : "suspect", now.run,
      names_of(now.accusers));
}

void gossiper_state::log_changes() const {
  const auto& beliefs = membership->view();
  for (size_t i = 0; i < beliefs.members.size(); ++i) {
    const auto& now = beliefs.members[i];
    auto m = static_cast<core::member_index>(i);
    const auto& member = view->at(m);
    if (member.state == core::member_state::removed)
      continue;
    if (now.stalled != published.members[i].stalled)
      node->log->warn("gossiper: the disk of {} {}", name_of(m),
                      now.stalled ? "has stalled" : "is no longer stalled");
    if (auto cause = now.verdict.sick;
        cause != published.members[i].verdict.sick) {
      if (cause == core::sickness::none)
        node->log->info("gossiper: {} is no longer sick", name_of(m));
      else
        node->log->warn("gossiper: {} is sick: its {} is slow", name_of(m),
                        core::resource_of(cause));
    }
    if (now.disk_full != published.members[i].disk_full)
      node->log->warn("gossiper: the disk of {} {}", name_of(m),
                      now.disk_full ? "is full: that node is rejecting writes"
                                    : "has free space again");
    if (now.state != published.members[i].state
        && member.data_centre == node->me().data_centre)
      log_health(m);
  }
}

void gossiper_state::log_far_changes() {
  auto events = far_news.look(view->epoch().members, node->self,
                              membership->view(), now_ms());
  for (const auto& x : events) {
    if (x.data_centre.empty())
      log_health(x.members.front());
    else if (x.up)
      node->log->info("gossiper: data centre {} is reachable again: {}",
                      x.data_centre, names_of(x.members));
    else
      node->log->warn("gossiper: data centre {} is unreachable: {}",
                      x.data_centre, names_of(x.members));
  }
}

} // namespace covey
