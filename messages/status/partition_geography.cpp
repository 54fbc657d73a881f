#include "covey/messages/status/partition_geography.hpp"

#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

#include <algorithm>
#include <set>

namespace covey {

namespace {

/// By data centre.
using voter_counts = std::map<std::string, uint32_t>;

/// With fewer, one of them has at least half of the voters.
constexpr uint32_t min_safe_data_centres = 3;
constexpr size_t max_named_keyspaces = 3;
/// Stands for the name of a data centre in a command.
constexpr const char* new_data_centre = "NEW_DC";

uint32_t total_voters(const voter_counts& voters) {
  uint32_t result = 0;
  for (const auto& [name, count] : voters)
    result += count;
  return result;
}

/// The data centres without which the other voters are no majority.
std::set<std::string> vital_data_centres(const voter_counts& voters) {
  std::set<std::string> result;
  auto total = total_voters(voters);
  for (const auto& [name, count] : voters)
    if (2 * count >= total)
      result.insert(name);
  return result;
}

std::string describe_outage(const std::set<std::string>& data_centres) {
  std::string names;
  for (const auto& name : data_centres)
    names += (names.empty() ? "" : " or ") + name;
  return "the loss of data centre " + names;
}

/// A replication that survives the loss of any data centre, with about as many
/// replicas as `current`, and in the same data centres where possible.
std::string safe_replication(const core::replication_spec& current,
                             voter_counts members) {
  if (members.size() < min_safe_data_centres)
    members[new_data_centre] = 1;
  std::vector<std::pair<std::string, uint32_t>> order{members.begin(),
                                                      members.end()};
  std::stable_partition(order.begin(), order.end(), [&current](const auto& x) {
    return current.per_data_centre.count(x.first) != 0;
  });
  auto odd = std::clamp(current.replicas() | 1U, min_safe_data_centres,
                        core::max_replicas - 1);
  // Three replicas always fit, so the loop ends.
  for (auto wanted = odd;; wanted -= 2) {
    core::replication_spec result;
    for (uint32_t round = 0; round < wanted / 2; ++round)
      for (const auto& [name, count] : order)
        if (round < count && result.replicas() < wanted)
          ++result.per_data_centre[name];
    if (result.replicas() == wanted)
      return to_string(result);
  }
}

std::string name_keyspaces(const std::vector<std::string>& names) {
  std::string result = names.size() == 1 ? "keyspace " : "keyspaces ";
  for (size_t i = 0; i < std::min(names.size(), max_named_keyspaces); ++i)
    result += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > max_named_keyspaces)
    result
      += " and " + std::to_string(names.size() - max_named_keyspaces) + " more";
  return result;
}

/// Keyspaces with the same replication are stored together, and change
/// together.
struct keyspaces_at_risk {
  std::vector<std::string> names;
  std::set<std::string> vital;
  /// The operator must decide whether the advice suits that keyspace too.
  bool includes_leaderless = false;
};

/// By replication.
std::map<std::string, keyspaces_at_risk>
find_keyspaces_at_risk(const wire::StatusReply& status,
                       const partition_table& partitions) {
  std::map<std::string, keyspaces_at_risk> result;
  leader_locations locations{status};
  for (const auto& k : status.keyspaces()) {
    auto& group = result[k.replication()];
    auto found = partitions.keyspaces().find(k.name());
    if (found == partitions.keyspaces().end()) {
      group.includes_leaderless
        = group.includes_leaderless || k.cache_mb() == 0;
      continue;
    }
    std::set<std::string> vital;
    for (const auto& x : found->second)
      vital.merge(vital_data_centres(locations.count_voters(x)));
    if (!vital.empty())
      group.names.push_back(k.name());
    group.vital.merge(vital);
  }
  return result;
}

outage_risk risk_to_members(const wire::StatusReply& status,
                            const voter_counts& members,
                            const std::set<std::string>& vital) {
  auto missing = 2 * members.at(*vital.begin()) + 1 - total_voters(members);
  return {describe_outage(vital)
            + " would leave the members without a majority, which stops "
              "changes to the cluster",
          "add " + std::to_string(missing) + (missing == 1 ? " node" : " nodes")
            + (members.size() < min_safe_data_centres
                 ? " in a third data centre with"
                 : " in other data centres with"),
          "coveyd --cluster.join=" + status.members(0).address()
            + " --node.data-centre=" + new_data_centre};
}

/// Fallback nodes can take the writes of a leaderless keyspace, but no reads.
bool needs_every_replica(const wire::KeyspaceStatus& x) {
  auto replication = core::parse_replication(x.replication());
  if (!replication || x.cache_mb() != 0
      || replication->replicas() >= core::default_replicas)
    return false;
  auto level = core::parse_consistency(x.default_read());
  return replication->replicas() == 1 || x.policy() == "linearizable" || !level
         || level->level != core::consistency_level::one;
}

} // namespace

leader_locations::leader_locations(const wire::StatusReply& status) {
  for (const auto& m : status.members())
    data_centres_[m.name()] = m.data_centre();
  for (const auto& k : status.keyspaces())
    if (auto names = core::parse_name_list(k.leaders()))
      preferences_[k.name()] = std::move(*names);
}

std::string leader_locations::data_centre_of(const std::string& member) const {
  auto found = data_centres_.find(member);
  return found != data_centres_.end() ? found->second : std::string{};
}

voter_counts
leader_locations::count_voters(const wire::PartitionStatus& x) const {
  voter_counts result;
  for (const auto& voter : x.voters())
    if (auto found = data_centres_.find(voter); found != data_centres_.end())
      ++result[found->second];
  return result;
}

std::string
leader_locations::better_data_centre(const wire::PartitionStatus& x) const {
  auto listed = preferences_.find(x.keyspace());
  if (x.leader().empty() || listed == preferences_.end())
    return {};
  auto unless_leading = [&](const std::string& name) {
    return name == data_centre_of(x.leader()) ? std::string{} : name;
  };
  auto voters = count_voters(x);
  for (const auto& name : listed->second)
    if (voters.count(name) != 0)
      return unless_leading(name);
  for (const auto& [name, count] : voters)
    if (2 * count > x.voter_count())
      return unless_leading(name);
  return {};
}

std::vector<outage_risk> outage_risks(const wire::StatusReply& status,
                                      const partition_table& partitions) {
  voter_counts members;
  for (const auto& m : status.members())
    if (m.state() != static_cast<uint32_t>(core::member_state::joining))
      ++members[m.data_centre()];
  std::vector<outage_risk> result;
  if (members.size() < 2)
    return result;
  for (const auto& [replication, group] :
       find_keyspaces_at_risk(status, partitions)) {
    auto current = core::parse_replication(replication);
    if (group.names.empty() || !current)
      continue;
    auto safe = safe_replication(*current, members);
    // The voters are on their way to a safe replication.
    if (safe == replication)
      continue;
    result.push_back(
      {describe_outage(group.vital) + " would stop "
         + name_keyspaces(group.names),
       members.size() < min_safe_data_centres
         ? "add a node in a third data centre, and run"
         : "run",
       "covey keyspace alter " + group.names.front() + " --replication " + safe
         + (group.names.size() > 1 && !group.includes_leaderless ? " --together"
                                                                 : "")});
  }
  if (auto vital = vital_data_centres(members); !vital.empty())
    result.push_back(risk_to_members(status, members, vital));
  return result;
}

std::vector<outage_risk> node_loss_risks(const wire::StatusReply& status) {
  std::set<std::string> changing;
  for (const auto& x : status.changes())
    changing.insert(x.keyspaces().begin(), x.keyspaces().end());
  // By replication.
  std::map<std::string, std::vector<std::string>> groups;
  for (const auto& x : status.keyspaces())
    if (status.members_size() > 1 && needs_every_replica(x)
        && changing.count(x.name()) == 0)
      groups[x.replication()].push_back(x.name());
  auto has_enough_members
    = static_cast<uint32_t>(status.members_size()) >= core::default_replicas;
  std::vector<outage_risk> result;
  result.reserve(groups.size());
  for (const auto& [replication, names] : groups)
    result.push_back(
      {"the loss of one node would stop " + name_keyspaces(names)
         + ", with replication " + replication,
       has_enough_members
         ? "run"
         : "add a third node, and if the replication was chosen, run",
       "covey keyspace alter " + names.front() + " --replication 3"
         + (names.size() > 1 ? " --together" : "")});
  return result;
}

} // namespace covey
