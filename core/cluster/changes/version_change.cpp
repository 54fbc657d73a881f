#include "covey/core/cluster/changes/version_change.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// "n1", "n1, n2", or five names and the number of the others.
std::string first_member_names(const std::vector<std::string>& names) {
  constexpr size_t max_shown = 5;
  std::string result;
  for (size_t i = 0; i < std::min(names.size(), max_shown); ++i)
    result += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > max_shown)
    result += " and " + std::to_string(names.size() - max_shown) + " more";
  return result;
}

} // namespace

uint32_t lowest_offer(const epoch& x, const member_versions& members) {
  COVEY_CHECK(members.size() == x.members.size());
  auto result = newest_epoch_format;
  for (size_t m = 0; m < members.size(); ++m)
    if (x.members[m].state != member_state::removed && members[m].newest != 0)
      result = std::min(result, members[m].offered);
  return result;
}

std::optional<uint32_t> initial_version(const epoch& x,
                                        const member_versions& members) {
  auto has_met_all = true;
  for (size_t m = 0; m < members.size(); ++m) {
    // An upgrade that replaces every machine leaves only new data directories.
    if (x.members[m].state == member_state::removed)
      return oldest_cluster_version;
    has_met_all = has_met_all && members[m].newest != 0;
  }
  return has_met_all ? std::optional{lowest_offer(x, members)} : std::nullopt;
}

uint32_t newest_installed(const epoch& x, const member_versions& members) {
  COVEY_CHECK(members.size() == x.members.size());
  uint32_t result = 0;
  for (size_t m = 0; m < members.size(); ++m)
    if (x.members[m].state != member_state::removed)
      result = std::max(result, members[m].newest);
  return result;
}

upgrade_obstacle obstacle_to_version(uint32_t target, const epoch& x,
                                     const member_versions& members) {
  COVEY_CHECK(members.size() == x.members.size());
  std::vector<std::string> older;
  std::vector<std::string> unreachable;
  for (size_t m = 0; m < members.size(); ++m) {
    if (x.members[m].state == member_state::removed)
      continue;
    // A member that is away may return with another release than it last ran.
    if (!members[m].is_connected)
      unreachable.push_back(x.members[m].name);
    else if (members[m].newest < target)
      older.push_back(x.members[m].name);
  }
  upgrade_obstacle result{{}, older.empty() && !unreachable.empty()};
  if (!older.empty())
    result.text = "an older release still runs on " + first_member_names(older)
                  + " (upgrade every member)";
  if (!unreachable.empty())
    result.text += (older.empty() ? "" : ", and ")
                   + first_member_names(unreachable)
                   + " cannot be reached (start or reconnect every member, or "
                     "remove one that is permanently lost)";
  return result;
}

std::string change(epoch& next, const raise_version& x) {
  COVEY_CHECK(is_cluster_version(x.version));
  // Of two concurrent requests, the second succeeds without an effect.
  if (next.version >= x.version)
    return {};
  for (const auto& m : next.members)
    if (m.state != member_state::removed
        && std::find(x.checked.begin(), x.checked.end(), m.id)
             == x.checked.end())
      return "member " + m.name
             + " joined after the versions were checked; try again";
  next.version = x.version;
  return {};
}

} // namespace covey::core
