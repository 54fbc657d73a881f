#include "covey/core/cluster/changes/join_gatherer.hpp"

#include "covey/core/cluster/changes/join_doubts.hpp"
#include "covey/core/cluster/changes/scaling_change.hpp"

#include <utility>

namespace covey::core {

void join_gatherer::adopt(const epoch& x, uint64_t now_ms) {
  auto known = std::exchange(waiting_, {});
  auto doubts = doubtful_joins(x);
  for (auto m : waiting_members(x)) {
    if (doubts.count(m) != 0)
      continue;
    auto i = known.find(x.members[m].id);
    if (i == known.end()) {
      last_admission_ms_ = now_ms;
      ++waits_[x.members[m].id];
    }
    waiting_[x.members[m].id] = i != known.end() ? i->second : candidate{m, {}};
  }
  for (const auto& m : x.members)
    if (m.state != member_state::joining)
      waits_.erase(m.id);
  is_blocked_ = x.holds_joins || awaits_ordered_nodes(x);
}

std::optional<start_joins>
join_gatherer::due(const std::function<bool(member_index)>& is_up,
                   uint64_t now_ms) {
  start_joins result;
  for (auto& [id, x] : waiting_) {
    if (!is_up(x.index))
      x.up_since_ms.reset();
    else if (!x.up_since_ms)
      x.up_since_ms = now_ms;
    constexpr uint32_t max_doublings = 8;
    auto window_ms = window_ms_ << std::min(waits_.at(id) - 1, max_doublings);
    if (!is_blocked_ && x.up_since_ms && now_ms >= *x.up_since_ms + window_ms)
      result.ids.push_back(id);
  }
  auto is_overdue
    = now_ms >= last_admission_ms_ + windows_for_absent_members * window_ms_;
  if (result.ids.empty()
      || (result.ids.size() < waiting_.size() && !is_overdue))
    return std::nullopt;
  return result;
}

} // namespace covey::core
