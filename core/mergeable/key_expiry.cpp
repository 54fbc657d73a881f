#include "covey/core/mergeable/key_expiry.hpp"

#include "covey/core/mergeable/entry.hpp"

#include <algorithm>
#include <tuple>

namespace covey::core {

namespace {

constexpr uint64_t stamps_per_ms = 1000;

} // namespace

bool is_older(const sibling& x, const sibling& y) {
  return std::tie(x.stamp, x.id) < std::tie(y.stamp, y.id);
}

const sibling* find_expiry(const record& r, uint64_t emptied_us) {
  const sibling* newest = nullptr;
  for (const auto& s : r.siblings)
    if ((s.entry == entry_kind::expiry || s.entry == entry_kind::string)
        && !s.tombstone && s.stamp > emptied_us
        && (newest == nullptr || is_older(*newest, s)))
      newest = &s;
  return newest != nullptr && newest->entry == entry_kind::expiry ? newest
                                                                  : nullptr;
}

uint64_t last_expiring_stamp(const sibling& expiry) {
  auto at_ms = std::min(expiry_of(expiry), UINT64_MAX / stamps_per_ms);
  // A timestamp can be ahead of the clock that set the expiry time.
  return std::max(at_ms * stamps_per_ms, expiry.stamp);
}

std::optional<uint64_t> expired_entries_removable_ms(const record& r) {
  const auto* expiry = find_expiry(r, 0);
  if (expiry == nullptr)
    return std::nullopt;
  return last_expiring_stamp(*expiry) / stamps_per_ms;
}

bool remove_expired_entries(record& r, uint64_t watermark_ms, uint64_t now_us) {
  auto removable_ms = expired_entries_removable_ms(r);
  if (!removable_ms || *removable_ms >= watermark_ms)
    return false;
  auto expiry = *find_expiry(r, 0);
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

} // namespace covey::core
