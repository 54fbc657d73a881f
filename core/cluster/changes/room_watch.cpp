#include "covey/core/cluster/changes/room_watch.hpp"

#include "covey/core/cluster/changes/disk_model.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr uint64_t max_room_patience_ms = 3'600'000;
/// How long a refusal holds while disks and data stay about the same.
constexpr uint64_t refusal_ms = 120'000;

bool is_similar(const cluster_space& x, const cluster_space& y) {
  auto is_near = [](uint64_t a, uint64_t b) {
    return std::max(a, b) - std::min(a, b) <= std::max(a, b) / 20;
  };
  return is_near(x.total_bytes(), y.total_bytes())
         && std::equal(x.disks.begin(), x.disks.end(), y.disks.begin(),
                       y.disks.end(), [&](const auto& a, const auto& b) {
                         return is_near(a.room, b.room)
                                && a.is_available == b.is_available;
                       });
}

} // namespace

void room_watch::adopt(const epoch& x) {
  due_.reset();
  next_look_ms_ = refused_until_ms_ = 0;
  auto since = x.changes.empty() ? epoch_id{} : x.changes.front().since;
  if (std::exchange(active_since_, since) == since)
    return;
  if (x.changes.empty())
    patience_ms_ = first_patience_ms;
  else if (full_ms_ >= patience_ms_)
    patience_ms_ = std::min(2 * patience_ms_, max_room_patience_ms);
  full_ms_ = 0;
}

const std::optional<epoch_change>&
room_watch::due(const cluster_view& view, const liveness_view& seen,
                const wishes& wanted,
                const std::function<cluster_space()>& space, uint64_t now_ms) {
  const auto* change = view.change();
  auto is_idle
    = change == nullptr && wanted.joiners.empty() && !wanted.grows_replication;
  if (std::exchange(joiners_, wanted.joiners) != wanted.joiners || is_idle)
    next_look_ms_ = refused_until_ms_ = 0;
  if (now_ms < next_look_ms_)
    return due_;
  auto known = is_idle ? cluster_space{} : space();
  next_look_ms_ = is_idle ? 0 : now_ms + look_ms;
  is_idle = is_idle || (change != nullptr && !is_stuck(view, seen, known));
  // Planning takes long, and would give the same answer.
  if (!is_idle && now_ms < refused_until_ms_ && is_similar(known, refused_for_))
    return due_;
  due_.reset();
  problems_.clear();
  if (is_idle)
    return due_;
  auto joiners = fitting_joiners(view.epoch(), wanted.joiners, known);
  if (change != nullptr)
    postpone(view, std::move(joiners), known);
  else if (!joiners.empty())
    due_ = start_joins{std::move(joiners)};
  else if (wanted.grows_replication)
    look_at_growth(view.epoch(), known);
  refused_until_ms_ = due_ ? 0 : now_ms + refusal_ms;
  refused_for_ = std::move(known);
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

bool room_watch::is_stuck(const cluster_view& view, const liveness_view& seen,
                          const cluster_space& space) {
  // A voter of release 0.6.0 would start a postponed join again at once.
  if (space.disks.empty()
      || !has_feature(view.epoch().version, feature::ring_shares))
    return false;
  disk_model model{view, space};
  auto is_full = false;
  for (member_index m = 0; m < view.members(); ++m) {
    const auto& disk = model.disks()[m];
    if (disk.incoming < 1)
      continue;
    is_full = is_full || seen.disk_full(m);
    // A replacement starts before the new member's disk is known.
    if (auto capacity = static_cast<double>(space.disk_of(m).capacity);
        view.at(m).state == member_state::joining && capacity != 0
        && disk.planned > max_passing_fill * capacity)
      return true;
  }
  full_ms_ += is_full ? look_ms : 0;
  return is_full && full_ms_ >= patience_ms_;
}

void room_watch::postpone(const cluster_view& view, std::vector<uuid> joiners,
                          const cluster_space& space) {
  postpone_change step{view.change()->member, view.change()->since,
                       std::move(joiners)};
  if (auto made = make_next(view.epoch(), step, space); made.next)
    due_ = std::move(step);
  else if (made.lacks_room)
    problems_.push_back("the change cannot finish, because " + made.error);
}

} // namespace covey::core
