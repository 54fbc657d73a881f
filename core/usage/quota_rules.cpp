#include "covey/core/usage/quota_rules.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core {

double rate_per_member(uint32_t max_rate, std::vector<uint64_t> demands) {
  std::sort(demands.begin(), demands.end());
  double left = max_rate;
  auto members = std::max<size_t>(demands.size(), 1);
  // The busiest member may grow into whatever the others leave.
  for (auto demand : demands) {
    auto wanted = static_cast<double>(demand);
    if (members == 1 || wanted * static_cast<double>(members) >= left)
      break;
    left -= wanted;
    --members;
  }
  return left / static_cast<double>(members);
}

table_quota_list::table_quota_list(const keyspace& ks)
  : max_mb_(parse_table_limits(ks.table_max_mb).value_or(table_limits{})),
    max_rate_(parse_table_limits(ks.table_max_rate).value_or(table_limits{})) {}

keyspace_quota table_quota_list::of(std::string_view table) const {
  auto limit_in = [table](const table_limits& limits) -> uint32_t {
    for (auto name : {table, std::string_view{"*"}})
      if (auto i = limits.find(name); i != limits.end())
        return i->second;
    return 0;
  };
  return {limit_in(max_mb_), limit_in(max_rate_)};
}

uint64_t stream_budget_bytes(uint64_t setting_mb, uint64_t disk_bytes,
                             uint64_t room_bytes) {
  constexpr uint64_t fallback_bytes = uint64_t{1} << 30;
  if (setting_mb != 0)
    return setting_mb << 20;
  auto tenth = disk_bytes != 0 ? disk_bytes / 10 : fallback_bytes;
  return room_bytes < tenth ? tenth + 9 * room_bytes : UINT64_MAX;
}

std::optional<rate_turn> take_from_rate(uint64_t paid_until_ns, uint64_t now_ns,
                                        double rate, bool can_pause) {
  constexpr uint64_t second_ns = 1'000'000'000;
  constexpr uint64_t max_pause_ns = 5 * second_ns;
  // A tiny share must not block the node for long after the share has grown.
  constexpr double min_rate = 0.25;
  auto burst_end_ns = now_ns + second_ns;
  if (paid_until_ns >= burst_end_ns + (can_pause ? max_pause_ns : 0))
    return std::nullopt;
  auto next_ns = std::max(paid_until_ns, now_ns)
                 + static_cast<uint64_t>(second_ns / std::max(rate, min_rate));
  return rate_turn{
    next_ns, can_pause && next_ns > burst_end_ns ? next_ns - burst_end_ns : 0};
}

uint64_t size_charge::update(const data_count& total, uint32_t max_mb) {
  // A tombstone has more metadata than the value that it replaces.
  constexpr uint64_t tombstone_growth_bytes = 64;
  auto if_deleted = total.bytes + total.keys * tombstone_growth_bytes;
  // A gap in the counts says nothing about the garbage.
  if (total.is_complete)
    peak_bytes_
      = std::clamp(peak_bytes_, if_deleted, if_deleted + total.garbage_bytes);
  auto allowance = std::max(uint64_t{max_mb} << 20, peak_bytes_);
  if (max_mb == 0 || total.garbage_bytes <= allowance)
    return total.bytes;
  return total.bytes + total.garbage_bytes - allowance;
}

bool is_far_over_quota(uint64_t bytes, uint32_t max_mb) {
  constexpr uint32_t min_margin_mb = 16;
  return max_mb != 0
         && bytes >> 20 >= uint64_t{max_mb} + std::max(max_mb, min_margin_mb);
}

bool may_grow(const procedure_table& procedures, std::string_view name) {
  const auto* found = procedures.find(name);
  // An unknown call fails with its own error.
  return found != nullptr && found->may_grow;
}

bool call_may_grow(const procedure_table& procedures, std::string_view call) {
  byte_reader arguments{call};
  arguments.varint();
  return may_grow(procedures, arguments.bytes());
}

} // namespace covey::core
