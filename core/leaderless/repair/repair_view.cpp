#include "covey/core/leaderless/repair/repair_view.hpp"

namespace covey::core {

void repair_view::adopt(std::shared_ptr<const cluster_view> next) {
  view = std::move(next);
  auto before = std::exchange(groups, {});
  for (const auto& ks : view->keyspaces()) {
    groups[ks.group] = ks.slots;
    if (before[ks.group] != ks.slots)
      shared_.erase(ks.group);
  }
  settled_.clear();
}

slot_list repair_view::shared_with(const group_and_peer& x) {
  static const auto none = std::make_shared<const std::vector<uint16_t>>();
  auto group = groups.find(x.first);
  if (group == groups.end())
    return none;
  auto& by_peer = shared_[x.first];
  if (by_peer.empty()) {
    std::vector<std::vector<uint16_t>> slots(view->members());
    for (uint16_t slot = 0; slot < slot_count; ++slot)
      if (auto list = group->second->now->at(slot); list.is_home(me))
        for (uint32_t i = 0; i < list.homes; ++i)
          slots[list[i]].push_back(slot);
    for (auto& xs : slots)
      by_peer.push_back(std::make_shared<std::vector<uint16_t>>(std::move(xs)));
  }
  return x.second < by_peer.size() ? by_peer[x.second] : none;
}

slot_list repair_view::settled_with(const group_and_peer& x) {
  auto& result = settled_[x];
  if (result)
    return result;
  result = shared_with(x);
  auto group = groups.find(x.first);
  if (group == groups.end() || !group->second->moves())
    return result;
  auto slots = std::make_shared<std::vector<uint16_t>>();
  // A replication change moves nearly all slots, perhaps for days.
  auto is_long = view->change()->kind == change_kind::replication;
  for (auto slot : *result)
    if (auto before = group->second->before->at(slot);
        !group->second->now->at(slot).moves()
        || (is_long && before.is_home(me) && before.is_home(x.second)))
      slots->push_back(slot);
  return result = slots;
}

void repair_view::note_equal(uint32_t group, member_index peer, uint16_t slot,
                             uint64_t began_us) {
  for (auto* known : {&compared, &received, &checked})
    known->equal(group, peer, slot, began_us);
}

/// An acknowledged write may be on any other replica, so each one counts. A
/// future replica does not, because it has only what the others have.
bool repair_view::has_caught_up(uint64_t since_us) const {
  for (const auto& [group, slots] : groups)
    for (uint16_t slot = 0; slot < slot_count; ++slot) {
      auto list = slots->now->at(slot);
      for (uint32_t i = 0; list.is_home(me) && i < list.homes; ++i)
        if (list[i] != me && contains(list.before, i)
            && received.began_us(group, list[i], slot) <= since_us)
          return false;
    }
  return true;
}

} // namespace covey::core
