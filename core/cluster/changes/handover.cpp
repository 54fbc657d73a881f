#include "covey/core/cluster/changes/handover.hpp"

namespace covey::core {

std::vector<member_index> handover_sources(const preference_list& replicas,
                                           const std::vector<member>& members,
                                           member_index to,
                                           const std::set<member_index>& gone) {
  auto those = [&](auto predicate) {
    home_set found = 0;
    for (uint32_t i = 0; i < replicas.homes; ++i)
      if (predicate(replicas[i]))
        found |= only(i);
    return found;
  };
  auto live = those([&](member_index m) {
    return gone.count(m) == 0;
  });
  auto outgoing = live & replicas.before & ~replicas.after;
  auto incoming = live & replicas.after & ~replicas.before;
  std::vector<member_index> result;
  for (uint32_t i = 0; i < replicas.homes; ++i) {
    if (!contains(outgoing, i))
      continue;
    const auto& centre = members[replicas[i]].data_centre;
    auto local = those([&](member_index m) {
      return members[m].data_centre == centre;
    });
    if (count(local) == replicas.homes
        || count(incoming & local) >= count(outgoing & local))
      continue;
    if (members[to].data_centre == centre
        || (live & local & replicas.after) == 0)
      result.push_back(replicas[i]);
  }
  return result;
}

std::vector<member_index> local_survivors(const preference_list& replicas,
                                          const std::vector<member>& members,
                                          member_index to,
                                          const std::set<member_index>& gone) {
  home_set local = 0;
  home_set dead = 0;
  for (uint32_t i = 0; i < replicas.homes; ++i) {
    if (members[replicas[i]].data_centre == members[to].data_centre)
      local |= only(i);
    if (gone.count(replicas[i]) != 0)
      dead |= only(i);
  }
  // Lost replicas are in no list, so their data centre is unknown.
  auto loses_dead = count(replicas.before) < replicas.former
                    || (local & dead & ~replicas.after) != 0;
  auto others_gain = (replicas.after & ~replicas.before & ~local) != 0;
  std::vector<member_index> result;
  for (uint32_t i = 0; loses_dead && others_gain && i < replicas.homes; ++i)
    if (contains(local & replicas.before & ~dead, i) && replicas[i] != to)
      result.push_back(replicas[i]);
  return result;
}

} // namespace covey::core
