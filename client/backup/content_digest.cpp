#include "covey/client/backup/content_digest.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/core/values/hash_value.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr uint64_t ms_per_minute = 60'000;
/// Keys that live longer share the sum of those that never expire.
constexpr uint64_t tracked_lifetime_ms = ms_per_minute * 60 * 24 * 30;

} // namespace

uint64_t& content_digest::sum_of(uint64_t expires_at_ms) {
  auto is_tracked
    = expires_at_ms != 0 && expires_at_ms < start_ms_ + tracked_lifetime_ms;
  return sums_[is_tracked ? std::max(expires_at_ms, start_ms_) / ms_per_minute
                          : UINT64_MAX];
}

void content_digest::add(const backup_row& row) {
  auto plain = without_entries(row.record, start_ms_);
  auto record = core::decode_record(plain);
  if (!record)
    return;
  for (const auto& x : record->siblings) {
    if (x.tombstone)
      continue;
    auto seed = core::hash64(row.key, x.expires_at_ms);
    auto kind = core::kind_of(x.value);
    auto items = kind != core::value_kind::string
                   ? core::decode_items(x.value, kind)
                   : std::nullopt;
    if (!items) {
      sum_of(x.expires_at_ms) += core::hash64(x.value, seed);
      continue;
    }
    for (const auto& [field, value] : *items) {
      auto ms = kind == core::value_kind::hash
                  ? core::decode_hash_value(value).expires_at_ms
                  : 0;
      sum_of(ms != 0 && (x.expires_at_ms == 0 || ms < x.expires_at_ms)
               ? ms
               : x.expires_at_ms)
        += core::hash64(
          value, core::hash64(field, seed + static_cast<uint64_t>(kind)));
    }
  }
}

bool content_digest::matches(const content_digest& other,
                             uint64_t now_ms) const {
  // The next minute is skipped too, since the nodes' clocks may be ahead.
  auto first = now_ms / ms_per_minute + 2;
  return std::equal(sums_.lower_bound(first), sums_.end(),
                    other.sums_.lower_bound(first), other.sums_.end());
}

} // namespace covey::client
