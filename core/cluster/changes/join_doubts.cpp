#include "covey/core/cluster/changes/join_doubts.hpp"

#include "covey/core/cluster/ring/ring.hpp"

#include <absl/strings/match.h>
#include <algorithm>
#include <cmath>
#include <set>

namespace covey::core {

namespace {

/// Of the largest share of the present members, for the same weight.
constexpr double max_share_of_newcomer = 2;

std::string misspelt_place(const epoch& x, const member& who) {
  auto lookalike = [&](const std::string member::*field) -> const std::string* {
    const std::string* result = nullptr;
    for (const auto& m : x.members) {
      if (!holds_slots(m) || !absl::EqualsIgnoreCase(m.*field, who.*field))
        continue;
      if (m.*field == who.*field)
        return nullptr;
      result = &(m.*field);
    }
    return result;
  };
  if (const auto* known = lookalike(&member::data_centre))
    return "its data centre " + who.data_centre + " differs from " + *known
           + " only in case";
  if (const auto* known = lookalike(&member::rack))
    return "its rack " + who.rack + " differs from " + *known + " only in case";
  return {};
}

/// A rack that has lost its nodes needs a new one, whatever its share. A
/// cancelled join of this same node proves nothing.
bool is_in_known_rack(const epoch& x, const member& who) {
  return std::any_of(
    x.members.begin(), x.members.end(), [&who](const member& m) {
      return m.state != member_state::joining
             && m.data_centre == who.data_centre && m.rack == who.rack
             && (holds_slots(m) || m.name != who.name);
    });
}

/// By member, once all have joined: its slots, divided by its weight.
std::vector<double> final_shares(const epoch& x) {
  auto target = target_of(x);
  std::vector<double> result(x.members.size());
  std::set<std::string> seen;
  for (const auto& ks : target.keyspaces) {
    if (ks.removed || ks.is_cache()
        || !seen.insert(to_string(ks.replication)).second)
      continue;
    ring homes{target.members, ks.replication};
    for (member_index m = 0; m < result.size(); ++m)
      result[m]
        += static_cast<double>(homes.slots_of(m)) / target.members[m].weight;
  }
  return result;
}

std::string oversized_share(const epoch& x, member_index who,
                            const std::vector<double>& shares) {
  double largest = 0;
  for (member_index m = 0; m < shares.size(); ++m)
    if (holds_slots(x.members[m]))
      largest = std::max(largest, shares[m]);
  if (largest == 0 || shares[who] <= max_share_of_newcomer * largest)
    return {};
  const auto& m = x.members[who];
  return "its rack " + m.rack + " in data centre " + m.data_centre
         + " is new, and would give it "
         + std::to_string(std::lround(100 * shares[who] / largest))
         + "% of the largest share of the other members";
}

} // namespace

std::map<member_index, std::string> doubtful_joins(const epoch& x) {
  std::map<member_index, std::string> result;
  // Placing all slots takes time, and few joins need it.
  std::vector<double> shares;
  for (auto m : waiting_members(x)) {
    auto why = misspelt_place(x, x.members[m]);
    if (why.empty() && !is_in_known_rack(x, x.members[m])) {
      if (shares.empty())
        shares = final_shares(x);
      why = oversized_share(x, m, shares);
    }
    if (!why.empty())
      result[m] = std::move(why);
  }
  return result;
}

} // namespace covey::core
