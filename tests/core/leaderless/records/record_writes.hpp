// Writes as tests of records make them.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace covey::core::test {

inline constexpr auto siblings = conflict_policy::siblings;
inline constexpr auto lww = conflict_policy::lww;

inline constexpr incarnation sx = 1;
inline constexpr incarnation sy = 2;
inline constexpr incarnation sz = 3;

inline write put(dot id, std::string_view value, context seen = {},
                 request_id request = {}) {
  write result;
  result.seen = std::move(seen);
  result.fresh.id = id;
  result.fresh.stamp = id.counter;
  result.fresh.request = request;
  result.fresh.value = value;
  return result;
}

inline write remove(dot id, context seen) {
  auto result = put(id, "", std::move(seen));
  result.fresh.tombstone = true;
  return result;
}

inline write stamped(write w, uint64_t stamp) {
  w.fresh.stamp = stamp;
  return w;
}

inline record after(record r, const write& w,
                    conflict_policy policy = siblings) {
  apply(r, w, policy);
  return r;
}

/// What the writer of `w` gets as its next context.
inline context answer(const write& w) {
  auto result = w.seen;
  result.add(w.fresh.id);
  return result;
}

/// The values alive, a tombstone as "-", sorted and joined by spaces.
inline std::string values(const record& r) {
  std::vector<std::string> alive;
  for (const auto& s : r.siblings)
    alive.push_back(s.tombstone ? "-" : std::string{s.value});
  std::sort(alive.begin(), alive.end());
  std::string result;
  for (const auto& value : alive)
    result += (result.empty() ? "" : " ") + value;
  return result;
}

} // namespace covey::core::test
