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
  auto can_write = [&](voter_id id) {
    return can_lead(id) && replicas.at(id).has_room();
  };
  auto first_of = [](const std::vector<voter_id>& ids, auto is_suitable) {
    auto i = std::find_if(ids.begin(), ids.end(), is_suitable);
    return i != ids.end() ? *i : voter_id{0};
  };
  const auto& wanted = group.wanted;
  auto result = first_of(wanted.voters, can_write);
  if (why == departure::none) {
    auto is_preferred
      = result != 0
        && (result == wanted.voters.front()
            || wanted.rank_of(result) < wanted.rank_of(group.self));
    return is_preferred ? result : 0;
  }
  if (result == 0)
    result = first_of(config.voters, can_write);
  if (result == 0 && why == departure::forced)
    result = first_of(config.voters, can_lead);
  return result;
}

} // namespace covey::core::raft
