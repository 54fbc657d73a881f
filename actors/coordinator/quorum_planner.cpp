#include "covey/actors/coordinator/quorum_planner.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Names what the replicas in `among` have in common.
std::string replica_group_text(const pending_request& r, core::home_set among) {
  std::string result;
  const auto& first = r.view->at(r.list[__builtin_ctz(among)]);
  if (counts_by_data_centre(r.level) && !first.data_centre.empty())
    result = " in " + first.data_centre;
  if ((among & ~r.list.after) != 0)
    result += " from before the membership change";
  else if ((among & ~r.list.before) != 0)
    result += " from after the membership change";
  return result;
}

} // namespace

bool counts_by_data_centre(const core::consistency& level) {
  return level.level == core::consistency_level::local_one
         || level.level == core::consistency_level::local_quorum
         || level.level == core::consistency_level::each_quorum;
}

quorum_planner::quorum_planner(const replica_router& router,
                               std::string data_centre, planted_bug planted)
  : router_(router), data_centre_(std::move(data_centre)), planted_(planted) {}

core::home_set quorum_planner::local_replicas(const pending_request& r) const {
  if (router_.one_data_centre() && r.local.empty())
    return core::first_homes(r.home_count());
  core::home_set result = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (router_.view()->at(r.list[i]).data_centre == local_to(r))
      result |= core::only(i);
  return result;
}

std::optional<core::requirement>
quorum_planner::compute(const pending_request& r, core::home_set before,
                        core::home_set after) const {
  std::vector<std::string> data_centres;
  for (size_t i = 0; i < r.home_count(); ++i)
    data_centres.push_back(router_.view()->at(r.list[i]).data_centre);
  std::string_view local = local_to(r);
  if (is_planted(planted_, planted_bug::local_elsewhere))
    local = *std::find_if_not(data_centres.begin(), data_centres.end() - 1,
                              [&](const std::string& x) {
                                return x == local_to(r);
                              });
  if (!r.list.moves())
    return core::requirement_of(r.level, data_centres, local);
  return core::requirement_of_move(r.level, data_centres, before, after, local,
                                   r.list.former);
}

const core::requirement* quorum_planner::requirement(const pending_request& r) {
  auto before = r.list.before;
  auto after = r.list.after;
  auto writes = r.verb == client_verb::put;
  if (is_planted(planted_, planted_bug::read_ahead) && !writes)
    before = after;
  if (is_planted(planted_, planted_bug::write_one_set) && writes)
    after = before;
  // These depend on the data centre of every replica.
  if (!router_.one_data_centre()
      && (r.level.level == core::consistency_level::each_quorum
          || is_planted(planted_, planted_bug::local_elsewhere))) {
    uncached_ = compute(r, before, after);
    return uncached_ ? &*uncached_ : nullptr;
  }
  // No list has that many replicas, and clients must not grow the cache.
  auto count = std::min(r.level.count, core::max_replicas + 1);
  auto local = counts_by_data_centre(r.level) ? local_replicas(r) : 0;
  cache_key key{uint64_t{count} << 8 | static_cast<uint8_t>(r.level.level),
                uint64_t{r.list.homes} << 56 | uint64_t{r.list.former} << 48
                  | uint64_t{local} << 32 | before << 16 | after};
  if (last_ == nullptr || last_->first != key) {
    auto [i, added] = cache_.try_emplace(key);
    if (added)
      i->second = compute(r, before, after);
    last_ = &*i;
  }
  return last_->second ? &*last_->second : nullptr;
}

bool quorum_planner::is_outdated(const pending_request& r) const {
  if (r.view == router_.view().get())
    return false;
  if (r.awaits_epoch)
    return true;
  const auto* now = router_.view()->find_keyspace(r.keyspace->id);
  auto last = r.is<pending_scan>() ? r.as<pending_scan>().last_slot : r.slot;
  for (uint32_t slot = r.slot; slot <= last; ++slot)
    if (now == nullptr
        || r.view->id() < now->changed_in(static_cast<uint16_t>(slot)))
      return true;
  return false;
}

std::string quorum_planner::explain(const pending_request& r,
                                    const core::requirement& need,
                                    core::home_set replicas,
                                    const char* state) const {
  auto level = core::to_string(r.level);
  const auto* unmet = need.unmet(replicas);
  if (unmet == nullptr)
    return std::to_string(core::count(replicas)) + " of "
           + std::to_string(r.home_count()) + " replicas " + state
           + ", but too few for " + level + " have the newest version on disk";
  auto among = unmet->among;
  auto result = level + " needs " + std::to_string(unmet->count) + " of "
                + std::to_string(core::count(among)) + " replicas"
                + replica_group_text(r, among);
  result += ", " + std::to_string(core::count(replicas & among)) + " " + state;
  std::string causes;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    auto m = r.list[i];
    if (!core::contains(among & ~replicas, i)
        || (r.failures[i] == errc::none && router_.reachable(m)))
      continue;
    causes += (causes.empty() ? "" : ", ") + router_.view()->at(m).name + ": ";
    if (r.failures[i] != errc::none)
      causes += to_string(r.failures[i]);
    else if (router_.liveness().state_of(m) == core::health::down)
      causes += "down";
    else
      causes += "not connected";
  }
  return causes.empty() ? result : result + " (" + causes + ")";
}

} // namespace covey
