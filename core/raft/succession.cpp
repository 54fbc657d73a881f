#include "covey/core/raft/succession.hpp"

namespace covey::core::raft {

voter_id successor_of(const group_state& group,
                      const std::map<voter_id, replication>& replicas,
                      departure why) {
  const auto& config = group.entries.config();
  // A leader first commits its no-op and its configuration.
  if (config.is_joint() || group.commit < group.entries.config_index()
      || group.entries.term_at(group.commit) != group.term)
    return 0;
  auto can_lead = [&](voter_id id) {
    return id != group.self && config.has_voter(id)
           && replicas.at(id).can_lead(group.settings)
           && replicas.at(id).is_caught_up(group);
  };
  auto can_write = [&](fitness worst) {
    return [&, worst](voter_id id) {
      return can_lead(id) && replicas.at(id).has_room()
             && group.fitness_of(id) <= worst;
    };
  };
  auto first_of = [](const std::vector<voter_id>& ids, auto is_suitable) {
    auto i = std::find_if(ids.begin(), ids.end(), is_suitable);
    return i != ids.end() ? *i : voter_id{0};
  };
  const auto& wanted = group.wanted;
  if (why == departure::none) {
    auto result = first_of(wanted.voters, can_write(fitness::fit));
    auto is_preferred
      = result != 0
        && (result == wanted.voters.front()
            || wanted.rank_of(result) < wanted.rank_of(group.self));
    return is_preferred ? result : 0;
  }
  for (auto worst : {fitness::fit, fitness::on_probation, fitness::sick}) {
    // Between two sick nodes, the leadership would only go back and forth.
    if (worst == fitness::sick && why == departure::sick)
      return 0;
    for (const auto* ids : {&wanted.voters, &config.voters})
      if (auto result = first_of(*ids, can_write(worst)); result != 0)
        return result;
  }
  return why == departure::forced ? first_of(config.voters, can_lead) : 0;
}

} // namespace covey::core::raft
