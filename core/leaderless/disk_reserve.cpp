#include "covey/core/leaderless/disk_reserve.hpp"

#include "covey/core/leaderless/mergeable/key_expiry.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// About what a delete adds to a record.
constexpr size_t tombstone_overhead = 32;

size_t live_value_bytes(const record& r) {
  size_t result = 0;
  for (const auto& s : r.siblings)
    result += s.tombstone ? 0 : s.value.size();
  return result;
}

bool has_unseen_value(const record& r, const context& seen) {
  return std::any_of(r.siblings.begin(), r.siblings.end(),
                     [&seen](const sibling& s) {
                       return !s.tombstone && !seen.covers(s.id);
                     });
}

} // namespace

space_use space_use_of_edit(const procedure_table& procedures, merge_form form,
                            std::string_view payload) {
  auto effect = effect_of(procedures, form, payload);
  if (effect == edit_effect::adds)
    return space_use::data;
  return effect == edit_effect::sets_expiry ? space_use::reserve
                                            : space_use::none;
}

space_use space_use_of_delete(const record& stored) {
  return live_value_bytes(stored) >= tombstone_overhead ? space_use::none
                                                        : space_use::reserve;
}

space_use space_use_of_merge(const record& stored, const record& incoming,
                             conflict_policy policy, bool is_needed,
                             uint64_t now_ms) {
  // An expiry_horizon relies on this: no extension of the key is ever refused.
  if (auto at_ms = expired_entries_removable_ms(stored);
      at_ms && *at_ms < now_ms)
    return space_use::none;
  auto merged = merge(stored, incoming, policy);
  if (same_version(merged, stored))
    return space_use::none;
  // Unless the key is mergeable, removing an element writes a smaller value.
  auto before = live_value_bytes(stored);
  auto after = live_value_bytes(merged);
  if (!is_needed && after >= before && has_unseen_value(merged, stored.seen))
    return space_use::data;
  return after + tombstone_overhead <= before ? space_use::none
                                              : space_use::reserve;
}

space_use space_use_of_hint(const record& hinted) {
  return has_unseen_value(hinted, {}) ? space_use::data : space_use::reserve;
}

} // namespace covey::core
