#include "covey/core/cluster/changes/room_watch.hpp"

#include "covey/core/cluster/changes/disk_model.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr uint64_t max_room_patience_ms = 3'600'000;

} // namespace

void room_watch::adopt(const epoch& x) {
  due_.reset();
  next_look_ms_ = 0;
  auto since = x.changes.empty() ? epoch_id{} : x.changes.front().since;
  if (std::exchange(active_since_, since) == since)
    return;
  patience_ms_ = x.changes.empty() ? first_patience_ms
                 : full_since_ms_
                   ? std::min(2 * patience_ms_, max_room_patience_ms)
                   : patience_ms_;
  full_since_ms_.reset();
}

const std::optional<epoch_change>&
room_watch::due(const cluster_view& view, const liveness_view& seen,
                const wishes& wanted,
                const std::function<cluster_space()>& space, uint64_t now_ms) {
  const auto* change = view.change();
  auto is_idle
    = change == nullptr && wanted.joiners.empty() && !wanted.grows_replication;
  if (std::exchange(joiners_, wanted.joiners) != wanted.joiners || is_idle)
    next_look_ms_ = 0;
  if (now_ms < next_look_ms_)
    return due_;
  due_.reset();
  problems_.clear();
  if (is_idle)
    return due_;
  next_look_ms_ = now_ms + look_ms;
  auto known = space();
  auto joiners = fitting_joiners(view.epoch(), wanted.joiners, known);
  if (change != nullptr)
    look_at_active_change(view, seen, std::move(joiners), known, now_ms);
  else if (!joiners.empty())
    due_ = start_joins{std::move(joiners)};
  else if (wanted.grows_replication)
    look_at_growth(view.epoch(), known);
  return due_;
}

std::vector<uuid> room_watch::fitting_joiners(epoch x, std::vector<uuid> ids,
                                              const cluster_space& space) {
  while (!ids.empty() && !x.changes.empty())
    apply_first_change(x);
  while (!ids.empty() && !space.disks.empty()) {
    auto made = make_next(x, start_joins{ids}, space);
    if (!made.lacks_room)
      break;
    auto unfit
      = std::find(ids.begin(), ids.end(), x.members[*made.lacks_room].id);
    if (unfit == ids.end())
      unfit = ids.end() - 1;
    problems_.push_back(x.members[x.find_member(*unfit).value()].name
                        + " is not joining, because " + made.error);
    ids.erase(unfit);
  }
  return ids;
}

void room_watch::look_at_growth(const epoch& x, const cluster_space& space) {
  if (auto made = make_next(x, grow_replication{}, space); made.lacks_room)
    problems_.push_back("the default replication cannot grow to 3, because "
                        + made.error);
  else
    due_ = grow_replication{};
}

void room_watch::look_at_active_change(const cluster_view& view,
                                       const liveness_view& seen,
                                       std::vector<uuid> joiners,
                                       const cluster_space& space,
                                       uint64_t now_ms) {
  if (space.disks.empty())
    return;
  disk_model model{view, space};
  auto is_stuck = false;
  for (member_index m = 0; m < view.members(); ++m) {
    if (model.disks()[m].incoming < 1)
      continue;
    // A replacement starts before the new member's disk is known.
    auto capacity = static_cast<double>(space.disk_of(m).capacity);
    auto is_too_small
      = view.at(m).state == member_state::joining && capacity != 0
        && model.disks()[m].planned > max_passing_fill * capacity;
    if (seen.disk_full(m) && !full_since_ms_)
      full_since_ms_ = now_ms;
    is_stuck = is_stuck || is_too_small
               || (seen.disk_full(m)
                   && now_ms >= full_since_ms_.value() + patience_ms_);
  }
  if (!is_stuck)
    return;
  postpone_change step{view.change()->member, view.change()->since,
                       std::move(joiners)};
  if (auto made = make_next(view.epoch(), step, space); made.next)
    due_ = std::move(step);
  else if (made.lacks_room)
    problems_.push_back("the change cannot finish, because " + made.error);
}

} // namespace covey::core
