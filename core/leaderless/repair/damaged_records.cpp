#include "covey/core/leaderless/repair/damaged_records.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <tuple>

namespace covey::core {

std::string encode(const range_page& x) {
  std::string result;
  byte_writer out{result};
  out.u8(x.is_complete ? 1 : 0);
  out.bytes(x.end);
  for (const auto& [key, bytes] : x.records) {
    out.bytes(key);
    out.bytes(bytes);
  }
  return result;
}

std::optional<range_page> decode_range_page(std::string_view bytes) {
  byte_reader in{bytes};
  range_page result;
  auto flag = in.u8();
  result.is_complete = flag == 1;
  result.end = in.bytes();
  while (in.ok() && in.remaining() > 0) {
    auto key = in.bytes();
    result.records.emplace(key, in.bytes());
  }
  if (!in.ok() || flag > 1)
    return std::nullopt;
  return result;
}

std::optional<range_page> merge_pages(const std::vector<range_page>& pages,
                                      conflict_policy policy) {
  range_page result;
  for (const auto& page : pages) {
    result.is_complete = result.is_complete || page.is_complete;
    if (!page.end.empty() && (result.end.empty() || page.end < result.end))
      result.end = page.end;
  }
  for (const auto& page : pages)
    for (const auto& [key, bytes] : page.records) {
      if (!result.end.empty() && key >= result.end)
        break;
      auto& merged = result.records.emplace(key, bytes).first->second;
      auto old = decode_record(merged);
      auto added = decode_record(bytes);
      if (!old || !added)
        return std::nullopt;
      if (merged == bytes)
        continue;
      std::string encoded;
      encode(merge(*old, *added, policy), encoded);
      merged = std::move(encoded);
    }
  return result;
}

std::optional<keyspace_slot> first_replicated(const cluster_view& view,
                                              member_index me,
                                              const keyspace_slot& from) {
  std::optional<keyspace_slot> result;
  for (const auto& ks : view.keyspaces()) {
    if (ks.is_linearizable() || ks.is_cache() || ks.group < from.group)
      continue;
    keyspace_slot x{ks.group, 0, ks.id};
    if (ks.group == from.group)
      x.slot = from.slot + (ks.id < from.keyspace ? 1 : 0);
    while (x.slot < slot_count
           && !ks.at(static_cast<uint16_t>(x.slot)).is_home(me))
      ++x.slot;
    if (x.slot < slot_count
        && (!result
            || std::tie(x.group, x.slot, x.keyspace)
                 < std::tie(result->group, result->slot, result->keyspace)))
      result = x;
  }
  return result;
}

std::vector<member_index> repair_sources(const preference_list& list,
                                         member_index me) {
  std::vector<member_index> result;
  for (uint32_t i = 0; i < list.homes; ++i)
    if (list[i] != me && contains(list.before, i))
      result.push_back(list[i]);
  return result;
}

std::string repaired_record(std::string_view older, std::string_view fetched,
                            uint64_t watermark_ms, conflict_policy policy) {
  auto own = older.empty() ? std::nullopt : decode_record(older);
  // Every replica has had such a record, and may have purged its tombstone.
  if (!own || own->highest_stamp() / us_per_ms < watermark_ms)
    return std::string{fetched};
  auto other = fetched.empty() ? std::nullopt : decode_record(fetched);
  if (!other)
    return std::string{older};
  std::string result;
  encode(merge(*own, *other, policy), result);
  return result;
}

} // namespace covey::core
