#include "covey/core/leaderless/mergeable/key_expiry.hpp"

#include "covey/core/leaderless/mergeable/entry.hpp"

#include <algorithm>
#include <tuple>

namespace covey::core {

namespace {

constexpr uint64_t stamps_per_ms = 1000;

/// DO NOT CHANGE: stored. A reserved incarnation whose dots no sibling carries.
constexpr incarnation cleared_expiry_incarnation = 0x726d7702;

/// Whether `s` decides the expiry time of the key, unless a newer entry does.
bool sets_expiry(const sibling& s) {
  return is_pending_expiry(s)
         || (s.entry == entry_kind::string && !s.tombstone);
}

/// Whether a concurrent write had replaced the expiry time before it was due.
bool was_overridden(const sibling& expiry, const record& r) {
  return std::any_of(r.siblings.begin(), r.siblings.end(),
                     [&expiry](const sibling& s) {
                       return sets_expiry(s) && is_older(expiry, s)
                              && s.stamp <= last_expiring_stamp(expiry);
                     });
}

/// The expiry entry whose entries the sweeper must remove next; null if none.
const sibling* next_to_sweep(const record& r) {
  key_expiry found{r, 0};
  auto is_hidden = [&found](const sibling& s) {
    return !s.tombstone && s.stamp <= last_expiring_stamp(*found.elapsed);
  };
  return found.elapsed != nullptr
             && std::any_of(r.siblings.begin(), r.siblings.end(), is_hidden)
           ? found.elapsed
           : found.current;
}

} // namespace

bool is_older(const sibling& x, const sibling& y) {
  return std::tie(x.stamp, x.id) < std::tie(y.stamp, y.id);
}

bool is_pending_expiry(const sibling& s) {
  return s.entry == entry_kind::expiry && !s.value.empty() && !has_elapsed(s);
}

key_expiry::key_expiry(const record& r, uint64_t emptied_us) {
  auto hidden_until = emptied_us;
  for (const auto& s : r.siblings)
    if (s.entry == entry_kind::expiry && has_elapsed(s) && s.stamp > emptied_us
        && last_expiring_stamp(s) > hidden_until && !was_overridden(s, r)) {
      elapsed = &s;
      hidden_until = last_expiring_stamp(s);
    }
  for (const auto& s : r.siblings)
    if (sets_expiry(s) && s.stamp > hidden_until
        && (current == nullptr || is_older(*current, s)))
      current = &s;
  if (current != nullptr && current->entry != entry_kind::expiry)
    current = nullptr;
}

uint64_t last_expiring_stamp(const sibling& expiry) {
  auto at_ms = std::min(expiry_of(expiry), UINT64_MAX / stamps_per_ms);
  // A timestamp can be ahead of the clock that set the expiry time.
  return std::max(at_ms * stamps_per_ms, expiry.stamp);
}

std::optional<uint64_t> expired_entries_removable_ms(const record& r) {
  const auto* expiry = next_to_sweep(r);
  if (expiry == nullptr)
    return std::nullopt;
  return last_expiring_stamp(*expiry) / stamps_per_ms;
}

bool remove_expired_entries(record& r, uint64_t watermark_ms, uint64_t now_us) {
  auto removable_ms = expired_entries_removable_ms(r);
  if (!removable_ms || *removable_ms >= watermark_ms)
    return false;
  auto expiry = *next_to_sweep(r);
  auto last_stamp = last_expiring_stamp(expiry);
  auto is_expired = [&](const sibling& s) {
    return s.stamp <= last_stamp && s.id != expiry.id;
  };
  auto& all = r.siblings;
  all.erase(std::remove_if(all.begin(), all.end(), is_expired), all.end());
  for (auto& s : all)
    if (s.id == expiry.id) {
      s.tombstone = true;
      s.value = {};
      // Purging must wait until every replica has dropped the entries too.
      s.stamp = std::max(now_us, watermark_ms * stamps_per_ms + 1);
    }
  return true;
}

bool clear_deleted_expiry(record& r, uint64_t watermark_ms, uint64_t now_us) {
  // New entries have timestamps above the watermark.
  auto can_hide_new_entries = [watermark_ms](const sibling& s) {
    return is_pending_expiry(s)
           && last_expiring_stamp(s) / stamps_per_ms >= watermark_ms;
  };
  auto& all = r.siblings;
  if (std::none_of(all.begin(), all.end(), can_hide_new_entries))
    return false;
  // Repair compares only dots, and the next watermark must prove that every
  // replica has this change.
  r.seen.advance({cleared_expiry_incarnation, r.highest_stamp()});
  for (auto& s : all)
    if (is_pending_expiry(s)) {
      s.value = {};
      s.stamp = std::max(now_us, watermark_ms * stamps_per_ms + 1);
    }
  return true;
}

} // namespace covey::core
