#include "covey/core/leaderless/mergeable/standby_record.hpp"

#include "covey/core/leaderless/mergeable/key_expiry.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A generation has this many bits for the dots of one key.
constexpr unsigned generation_dot_bits = 20;
constexpr uint64_t generation_stamps_per_ms = 1000;

/// Entries that an expiry hides would reappear with a new timestamp.
std::vector<sibling> siblings_in_effect(const record& saved, uint64_t now_ms) {
  if (!has_entries(saved))
    return saved.siblings;
  visible_entries visible{saved, {now_ms, 0}};
  std::vector<sibling> result;
  for (const auto& [name, entries] : visible.elements)
    result.insert(result.end(), entries.begin(), entries.end());
  if (visible.expiry && !result.empty())
    result.push_back(*visible.expiry);
  return result;
}

sibling standby_tombstone(dot id = {}) {
  sibling result;
  result.id = id;
  result.tombstone = true;
  return result;
}

} // namespace

record standby_record(const record& saved, uint64_t generation_ms) {
  record result;
  auto& all = result.siblings = siblings_in_effect(saved, generation_ms);
  if (all.empty())
    all.push_back(standby_tombstone());
  // The timestamps become equal, so the dots must keep the order.
  std::sort(all.begin(), all.end(), is_older);
  auto counter = generation_ms << generation_dot_bits;
  for (auto& s : all) {
    s.id = {standby_incarnation, ++counter};
    s.stamp = generation_ms * generation_stamps_per_ms;
    s.request = {};
    s.lineage = {};
  }
  result.seen = saved.seen;
  // The primary may have been a standby itself.
  result.seen.forget(standby_incarnation);
  result.seen.advance(all.back().id);
  return result;
}

bool is_replacement(const record& incoming, const record& stored,
                    uint64_t emptied_us) {
  auto is_of_follower = [](const sibling& s) {
    return s.id.inc == standby_incarnation;
  };
  const auto& all = incoming.siblings;
  if (all.empty() || !std::all_of(all.begin(), all.end(), is_of_follower))
    return false;
  // Only a restore can bring back dots that the keyspace had before it was
  // emptied.
  return !stored.seen.covers(all.back().id)
         || stored.highest_stamp() > emptied_us;
}

std::optional<record> replace_in_standby(const record& stored, record incoming,
                                         conflict_policy policy,
                                         uint64_t min_stamp) {
  auto& all = incoming.siblings;
  auto known = stored.seen.counter(standby_incarnation);
  if (known > all.back().id.counter)
    return std::nullopt;
  if (known == all.back().id.counter)
    return stored;
  if (policy == conflict_policy::lww)
    min_stamp = std::max(min_stamp, stored.highest_stamp() + 1);
  // An entry with a timestamp after its key's expiry would begin a new value.
  if (std::any_of(all.begin(), all.end(), [min_stamp](const sibling& s) {
        return is_pending_expiry(s) && last_expiring_stamp(s) < min_stamp;
      }))
    all = {standby_tombstone(all.back().id)};
  for (auto& s : all)
    s.stamp = std::max(s.stamp, min_stamp);
  incoming.seen.join(stored.seen);
  return incoming;
}

} // namespace covey::core
