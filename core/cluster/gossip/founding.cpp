#include "covey/core/cluster/gossip/founding.hpp"

#include <utility>

namespace covey::core {

founding::founding(epoch founders, member self, bool knew_cluster,
                   std::optional<epoch> preferred)
  : founders_(std::move(founders)), preferred_(std::move(preferred)),
    hash_(epoch_hash(founders_)), self_(std::move(self)),
    knew_cluster_(knew_cluster) {}

founding_step founding::decide(const std::vector<survey_answer>& answers) {
  using next = founding_step::kind;
  auto confirmed_before = std::exchange(confirmed_, {});
  std::vector<size_t> members;
  for (size_t i = 0; i < answers.size(); ++i)
    if (answers[i].found == survey_answer::kind::member
        && answers[i].cluster == founders_.cluster)
      members.push_back(i);
  // A node that asks for admission may be a member at any moment.
  may_confirm_ = members.empty() && !knew_cluster_;
  if (!members.empty()) {
    const auto& names = answers[members.front()].members;
    seen_members_ = {names.begin(), names.end()};
    return {next::join, {}, std::move(members)};
  }
  if (knew_cluster_)
    return {next::wait, "this node was a member of the cluster before, and no "
                        "other member is reachable"};
  for (const auto& x : answers)
    if (preferred_ && x.founding_hash == epoch_hash(*preferred_)) {
      founders_ = *preferred_;
      hash_ = x.founding_hash;
    }
  nodes_by_name empty_nodes{{self_.name, self_}};
  if (auto obstacle = find_obstacle(answers, empty_nodes); !obstacle.empty())
    return {next::wait, "no member is reachable, and it is not certain that "
                        "the cluster is new: "
                          + obstacle};
  const auto& first = founders_.members.front().name;
  if (first != self_.name)
    return {next::wait, "all nodes are empty; waiting for " + first
                          + " to found the cluster"};
  // A survey is not a snapshot. Two that find the same ids prove that all nodes
  // were empty at once, in between.
  for (const auto& [name, node] : empty_nodes)
    confirmed_.insert(node.id);
  if (confirmed_ != confirmed_before)
    return {next::confirm};
  return found_with(empty_nodes);
}

std::string founding::find_obstacle(const std::vector<survey_answer>& answers,
                                    nodes_by_name& empty_nodes) const {
  for (const auto& x : answers) {
    if (x.found == survey_answer::kind::silent)
      return x.address + " did not respond (" + x.problem + ")";
    if (x.cluster != founders_.cluster)
      return x.address + " belongs to cluster " + x.cluster
             + "; check cluster.name and cluster.join";
    if (x.founding_hash != hash_)
      return x.address
             + " lists different members or keyspaces; use the same settings "
               "on all nodes";
    if (empty_nodes.emplace(x.node.name, x.node).first->second.id != x.node.id)
      return "two nodes are named " + x.node.name + "; check node.name";
  }
  for (const auto& founder : founders_.members)
    if (empty_nodes.count(founder.name) == 0)
      return "founder " + founder.name + " has not responded";
  for (const auto& name : seen_members_)
    if (empty_nodes.count(name) == 0)
      return "member " + name + " was seen earlier and has not responded";
  return {};
}

founding_step founding::found_with(const nodes_by_name& empty_nodes) const {
  auto first_epoch = founders_;
  for (auto& founder : first_epoch.members)
    founder = empty_nodes.at(founder.name);
  if (auto problems = validate(first_epoch); !problems.empty())
    return {founding_step::kind::wait,
            "the founders' settings do not form a valid cluster: "
              + problems.front()};
  return {founding_step::kind::found, {}, {}, std::move(first_epoch)};
}

} // namespace covey::core
