#include "covey/core/dynamodb/gateway/keyspace_regions.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

using data_centre_counts = std::map<std::string, uint32_t>;

data_centre_counts count_members(const epoch& x) {
  data_centre_counts result;
  for (const auto& m : x.members)
    if (holds_slots(m))
      ++result[m.data_centre];
  return result;
}

/// A plain replication factor reaches every data centre, or none for certain.
std::set<std::string> regions_of(const replication_spec& x,
                                 const data_centre_counts& members) {
  std::set<std::string> result;
  for (const auto& [name, count] : members)
    if (x.per_data_centre.count(name) != 0
        || (x.per_data_centre.empty() && x.total >= members.size()))
      result.insert(name);
  return result;
}

/// Divides a plain replication factor evenly, with a replica in each.
replication_spec by_data_centre(const replication_spec& x,
                                const data_centre_counts& members) {
  if (!x.per_data_centre.empty())
    return x;
  replication_spec result;
  for (uint32_t n = 1; n <= x.total; ++n)
    for (const auto& [name, count] : members)
      if (n == 1 || (n <= count && result.replicas() < x.total))
        result.per_data_centre[name] = n;
  return result;
}

std::string listed_names(const std::set<std::string>& names) {
  std::string result;
  for (const auto& name : names)
    result.append(result.empty() ? "" : ", ").append(name);
  return result;
}

} // namespace

bool has_data_centre(const epoch& cluster, const std::string& name) {
  return std::any_of(
    cluster.members.begin(), cluster.members.end(), [&name](const member& x) {
      return x.state != member_state::removed && x.data_centre == name;
    });
}

keyspace_regions::keyspace_regions(const epoch& cluster, std::string name)
  : name_(std::move(name)) {
  auto target = target_of(cluster);
  const auto* now = cluster.find_keyspace(name_);
  const auto* next = target.find_keyspace(name_);
  if (now == nullptr || next == nullptr)
    return;
  members_ = count_members(target);
  current_ = regions_of(now->replication, count_members(cluster));
  planned_ = regions_of(next->replication, members_);
  replication_ = by_data_centre(next->replication, members_);
  for (const auto& other : target.keyspaces)
    if (!other.removed && &other != next && group_of(other) == group_of(*next))
      companions_.insert(other.name);
}

std::string
keyspace_regions::advice(const std::set<std::string>& regions) const {
  std::set<std::string> missing;
  std::set<std::string> without_members;
  auto wanted = replication_;
  for (const auto& region : regions) {
    if (!is_planned(region))
      missing.insert(region);
    if (members_.count(region) == 0)
      without_members.insert(region);
    wanted.per_data_centre.emplace(region, 1);
  }
  if (missing.empty())
    return {};
  auto result = "A region is a data centre, and keyspace " + name_
                + " is not replicated to " + listed_names(missing) + "; ";
  if (!without_members.empty())
    result += "add nodes whose node.data-centre is "
              + listed_names(without_members) + ", and then ";
  result += "run 'covey keyspace alter " + name_ + " --replication "
            + to_string(wanted);
  if (companions_.empty())
    return result + "'";
  return result + " --together', which also changes "
         + listed_names(companions_);
}

} // namespace covey::core::dynamodb
