#include "covey/core/leaderless/records/restored.hpp"

#include <algorithm>

namespace covey::core {

void restamp(record& restored, const record& stored, conflict_policy policy,
             uint64_t stamp) {
  if (policy == conflict_policy::lww && !stored.siblings.empty()
      && stored.highest_stamp() >= restored.highest_stamp())
    return;
  for (auto& s : restored.siblings)
    if (!stored.seen.covers(s.id))
      s.stamp = std::max(s.stamp, stamp);
}

record revive(const record& stored, const record& restored,
              conflict_policy policy, uint64_t stamp, const request_id& request,
              const std::function<dot()>& next_dot) {
  auto result = stored;
  write w;
  // The first takes the place of what is dead, the others stand beside it.
  w.seen = stored.seen;
  w.seen.join(restored.seen);
  uint64_t number = 0;
  for (const auto& s : restored.siblings) {
    if (s.tombstone)
      continue;
    w.fresh = s;
    w.fresh.id = next_dot();
    w.fresh.stamp = stamp;
    // A copy that another home executes has the same ones.
    w.fresh.request = {request.high, request.low + number++};
    // It was written then, and has been deleted since.
    if (find_executed(result, w.fresh.request))
      continue;
    apply(result, w, policy);
    w.seen = {};
  }
  return result;
}

} // namespace covey::core
