#include "covey/core/cluster/gossip/far_news.hpp"

#include <algorithm>
#include <map>

namespace covey::core {

std::vector<far_news::event> far_news::look(const std::vector<member>& members,
                                            member_index self,
                                            const liveness_view& view,
                                            uint64_t now_ms) {
  struct centre {
    size_t size = 0;
    std::vector<member_index> away;
    /// Not told yet.
    std::vector<member_index> returned;
    /// Changed for long enough.
    std::vector<member_index> gone;
    std::vector<member_index> back;
  };
  std::map<std::string, centre> centres;
  known_.resize(members.size());
  for (size_t i = 0; i < members.size(); ++i) {
    const auto& x = members[i];
    auto& k = known_[i];
    if (k.id != x.id)
      k = {x.id};
    if (x.state == member_state::removed
        || x.data_centre == members[self].data_centre)
      continue;
    auto m = static_cast<member_index>(i);
    auto up = view.state_of(m) == health::up;
    if (up == k.up)
      k.changed_ms = 0;
    else if (k.changed_ms == 0)
      k.changed_ms = now_ms;
    auto settled = up != k.up && now_ms >= k.changed_ms + settle_ms;
    auto& c = centres[x.data_centre];
    ++c.size;
    if (!up)
      c.away.push_back(m);
    else if (!k.up)
      c.returned.push_back(m);
    if (settled)
      (up ? c.back : c.gone).push_back(m);
  }
  std::vector<event> out;
  auto tell
    = [&](const std::string& name, std::vector<member_index> which, bool up) {
        for (auto m : which)
          known_[m] = {known_[m].id, up};
        out.push_back({name, std::move(which), up});
      };
  for (auto& [name, c] : centres) {
    auto told = std::find(away_.begin(), away_.end(), name);
    if (!c.gone.empty() && c.size > 1 && c.away.size() == c.size) {
      if (told == away_.end())
        away_.push_back(name);
      tell(name, c.away, false);
      continue;
    }
    if (!c.back.empty() && told != away_.end()) {
      away_.erase(told);
      tell(name, c.returned, true);
      continue;
    }
    for (auto m : c.gone)
      tell({}, {m}, false);
    for (auto m : c.back)
      tell({}, {m}, true);
  }
  return out;
}

} // namespace covey::core
