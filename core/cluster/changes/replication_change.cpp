#include "covey/core/cluster/changes/replication_change.hpp"

#include <algorithm>
#include <map>
#include <string_view>

namespace covey::core {

namespace {

/// The homes of before in one data centre, as the member sees them that asks.
struct witnesses {
  uint32_t homes = 0;
  bool asks = false;
  /// The others that answer some day, and those that do so now.
  uint32_t others = 0;
  std::vector<member_index> now;

  /// The fewest others that share a home with every majority that the asking
  /// one is not part of.
  uint32_t needed(bool lossy) const {
    return lossy ? others : homes - (asks ? 1 : 0) - homes / 2;
  }
};

struct former {
  former(const preference_list& homes, const std::vector<member>& members,
         member_index to, const former_homes& known)
    : lossy(known.lossy) {
    for (uint32_t i = 0; i < homes.homes; ++i) {
      if (!contains(homes.before, i))
        continue;
      auto& x = by_data_centre[members[homes[i]].data_centre];
      ++x.homes;
      if (homes[i] == to) {
        x.asks = true;
        continue;
      }
      auto answer = known.when(homes[i]);
      lossy = lossy || answer == answers::never;
      x.others += answer == answers::never ? 0 : 1;
      if (answer == answers::now)
        x.now.push_back(homes[i]);
    }
  }

  bool needs_others() const {
    return std::any_of(by_data_centre.begin(), by_data_centre.end(),
                       [this](const auto& x) {
                         return x.second.needed(lossy) > 0;
                       });
  }

  std::map<std::string_view, witnesses> by_data_centre;
  bool lossy;
};

bool has_fewer(const preference_list& before, const preference_list& after,
               const std::vector<member>& members) {
  std::map<std::string_view, int> more;
  for (uint32_t i = 0; i < after.homes; ++i)
    ++more[members[after[i]].data_centre];
  for (uint32_t i = 0; i < before.homes; ++i)
    --more[members[before[i]].data_centre];
  return std::any_of(more.begin(), more.end(), [](const auto& x) {
    return x.second < 0;
  });
}

} // namespace

std::vector<slot_move> plan_replication(const ring& before, const ring& after,
                                        const std::vector<member>& members,
                                        const former_homes& known) {
  std::vector<slot_move> result;
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    auto old = before.at(slot);
    auto now = after.at(slot);
    if (old.homes == 0 || same_homes(old, now))
      continue;
    auto fewer = has_fewer(old, now, members);
    for (uint32_t j = 0; j < now.homes; ++j)
      if (!old.is_home(now[j])
          || (fewer && former{old, members, now[j], known}.needs_others()))
        result.push_back({slot, now[j], std::nullopt});
  }
  return result;
}

std::vector<member_index>
sources_of_replication(const preference_list& homes,
                       const std::vector<member>& members, member_index to,
                       const former_homes& known) {
  former all{homes, members, to, known};
  std::vector<member_index> result;
  for (auto& [name, x] : all.by_data_centre) {
    auto needed = x.needed(all.lossy);
    if (x.now.size() < needed)
      return {};
    auto at = name == members[to].data_centre ? result.begin() : result.end();
    result.insert(at, x.now.begin(), x.now.begin() + needed);
  }
  return result;
}

std::optional<member_index> forerunner(const preference_list& homes,
                                       const std::vector<member>& members,
                                       member_index to) {
  auto first = to;
  for (uint32_t i = 0; i < homes.homes; ++i) {
    if (members[homes[i]].data_centre != members[to].data_centre)
      continue;
    if (contains(homes.before, i))
      return std::nullopt;
    first = std::min(first, homes[i]);
  }
  return first != to ? std::optional{first} : std::nullopt;
}

} // namespace covey::core
