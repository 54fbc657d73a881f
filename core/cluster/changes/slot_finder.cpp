#include "covey/core/cluster/changes/slot_finder.hpp"

#include "covey/core/base/hash.hpp"

namespace covey::core {

namespace {

uint64_t key_of_member(member_index m) {
  return hash64({}, m);
}

uint64_t key_of_transition(member_set_key before, member_set_key after) {
  return hash64({}, before.value()) + after.value();
}

std::optional<uint16_t>
slot_with_key(const std::unordered_map<uint64_t, uint16_t>& slots,
              uint64_t key) {
  auto i = slots.find(key);
  return i != slots.end() ? std::optional{i->second} : std::nullopt;
}

} // namespace

member_set_key::member_set_key(const preference_list& homes) {
  for (uint32_t i = 0; i < homes.homes; ++i)
    sum_ += key_of_member(homes[i]);
}

member_set_key::member_set_key(const std::vector<member_index>& members) {
  for (auto m : members)
    sum_ += key_of_member(m);
}

member_set_key member_set_key::replacing(member_index dropped,
                                         member_index added) const {
  auto result = *this;
  result.sum_ += key_of_member(added) - key_of_member(dropped);
  return result;
}

const slot_finder::index& slot_finder::index_of(const placed_keyspace& ks) {
  auto [i, is_new] = by_group_.try_emplace(ks.group);
  for (uint16_t slot = 0; is_new && slot < slot_count; ++slot) {
    member_set_key after{ks.slots->after->at(slot)};
    i->second.by_after.try_emplace(after.value(), slot);
    if (ks.slots->moves())
      i->second.by_both.try_emplace(
        key_of_transition(member_set_key{ks.slots->before->at(slot)}, after),
        slot);
  }
  return i->second;
}

std::optional<uint16_t> slot_finder::find(const placed_keyspace& ks,
                                          member_set_key after) {
  return slot_with_key(index_of(ks).by_after, after.value());
}

std::optional<uint16_t> slot_finder::find(const placed_keyspace& ks,
                                          member_set_key before,
                                          member_set_key after) {
  if (!ks.slots->moves())
    return before.value() == after.value() ? find(ks, after) : std::nullopt;
  return slot_with_key(index_of(ks).by_both, key_of_transition(before, after));
}

} // namespace covey::core
