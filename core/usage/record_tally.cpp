#include "covey/core/usage/record_tally.hpp"

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/mergeable/entry.hpp"
#include "covey/core/leaderless/mergeable/key_expiry.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// When the last value of the record expires: 0 if it has none, and UINT64_MAX
/// if one stays.
uint64_t expiry_of_key(const record& r, uint64_t emptied_us) {
  // Only the entries of a mergeable key have these.
  key_expiry entries{r, emptied_us};
  auto expires_with = [](const sibling* expiry, const sibling& s) {
    return expiry != nullptr && s.stamp <= last_expiring_stamp(*expiry);
  };
  uint64_t result = 0;
  for (const auto& s : r.siblings) {
    if (s.entry == entry_kind::expiry || is_dead(s, 0, emptied_us)
        || expires_with(entries.elapsed, s))
      continue;
    result = std::max(result, expires_with(entries.current, s)
                                ? expiry_of(*entries.current)
                              : s.expires_at_ms != 0 ? s.expires_at_ms
                                                     : UINT64_MAX);
  }
  return result;
}

} // namespace

record_usage usage_of(const record& r, uint64_t bytes, uint64_t emptied_us) {
  constexpr uint64_t ms_per_s = 1000;
  constexpr uint64_t min_steps_per_ttl = 256;
  record_usage result{bytes, expiry_of_key(r, emptied_us), r.highest_stamp()};
  if (result.expiry_s == 0 || result.expiry_s == UINT64_MAX)
    return result;
  auto last_s = (result.expiry_s - 1) / ms_per_s;
  auto ttl_s
    = last_s - std::min(last_s, result.highest_stamp / us_per_ms / ms_per_s);
  uint64_t step_s = 1;
  while (2 * step_s * min_steps_per_ttl <= ttl_s)
    step_s *= 2;
  result.expiry_s = (last_s / step_s + 1) * step_s;
  return result;
}

void record_tally::add(size_t slot, const record_usage& x, int64_t sign) {
  if (x.bytes == 0)
    return;
  auto bytes = sign * static_cast<int64_t>(x.bytes);
  if (slot >= slot_bytes_.size())
    slot_bytes_.resize(slot + 1);
  slot_bytes_[slot] += bytes;
  if (x.expiry_s <= expired_s_)
    return;
  highest_stamp_ = std::max(highest_stamp_, x.highest_stamp);
  live_.keys += sign;
  live_.bytes += bytes;
  if (x.expiry_s == UINT64_MAX)
    return;
  auto i = expiring_.try_emplace(x.expiry_s).first;
  i->second.keys += sign;
  i->second.bytes += bytes;
  if (i->second.keys == 0)
    expiring_.erase(i);
}

void record_tally::expire(uint64_t now_s) {
  expired_s_ = std::max(expired_s_, now_s);
  for (auto i = expiring_.begin();
       i != expiring_.end() && i->first <= expired_s_; i = expiring_.erase(i)) {
    live_.keys -= i->second.keys;
    live_.bytes -= i->second.bytes;
  }
}

bool record_tally::annul(uint64_t emptied_us) {
  live_ = {};
  expiring_.clear();
  return highest_stamp_ <= emptied_us;
}

data_count record_tally::count(const std::vector<uint8_t>& is_wanted) const {
  int64_t all = 0;
  int64_t wanted = 0;
  for (size_t i = 0; i < slot_bytes_.size(); ++i) {
    all += slot_bytes_[i];
    wanted += i < is_wanted.size() && is_wanted[i] != 0 ? slot_bytes_[i] : 0;
  }
  data_count result;
  if (all <= 0 || wanted <= 0)
    return result;
  auto wanted_part = [all, wanted](int64_t x) {
    return share_of(static_cast<uint64_t>(std::clamp<int64_t>(x, 0, all)),
                    static_cast<uint64_t>(wanted), static_cast<uint64_t>(all));
  };
  result.keys = wanted_part(live_.keys);
  result.bytes = wanted_part(live_.bytes);
  result.garbage_bytes = wanted_part(all - live_.bytes);
  result.is_estimate = wanted != all;
  return result;
}

void record_tally::write(byte_writer& out) const {
  auto write_sum = [&out](const sum& x) {
    out.varint(static_cast<uint64_t>(x.keys));
    out.varint(static_cast<uint64_t>(x.bytes));
  };
  out.varint(expired_s_);
  out.varint(highest_stamp_);
  write_sum(live_);
  out.varint(slot_bytes_.size());
  for (auto bytes : slot_bytes_)
    out.varint(static_cast<uint64_t>(bytes));
  out.varint(expiring_.size());
  for (const auto& [expiry_s, x] : expiring_) {
    out.varint(expiry_s);
    write_sum(x);
  }
}

bool record_tally::read(byte_reader& in) {
  auto number = [&in] {
    return static_cast<int64_t>(in.varint());
  };
  expired_s_ = in.varint();
  highest_stamp_ = in.varint();
  live_ = {number(), number()};
  slot_bytes_.resize(std::min<uint64_t>(in.varint(), slot_count));
  for (auto& bytes : slot_bytes_)
    bytes = number();
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto expiry_s = in.varint();
    expiring_[expiry_s] = {number(), number()};
  }
  return in.ok();
}

} // namespace covey::core
