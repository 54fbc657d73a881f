#include "covey/core/raft/invariants.hpp"

namespace covey::core::raft {

const char* invariants::check_vote(const group_state& group, voter_id vote,
                                   bool leads) const {
  if (group.term < term_)
    return "the term never falls";
  if (group.term == term_ && vote_ != 0 && vote != vote_)
    return "one vote per term";
  if (leads && vote != group.self)
    return "a leader has voted for itself";
  if (leads && group.term == term_ && group.entries.last_index() < led_until_)
    return "a leader only appends";
  return nullptr;
}

const char* invariants::check_log(const group_state& group) const {
  const auto& log = group.entries;
  if (group.applied < log.base().index || group.commit < group.applied
      || log.last_index() < group.commit)
    return "base <= applied <= commit <= last";
  if (log.last_index() < group.durable)
    return "durable <= last";
  if (group.commit < commit_ || group.applied < applied_)
    return "the commit and applied indexes never fall";
  if (commit_ != 0 && commit_ >= log.base().index
      && log.term_at(commit_) != commit_term_)
    return "a committed entry is never replaced";
  return nullptr;
}

const char* invariants::violation(const group_state& group, voter_id vote,
                                  bool leads) {
  if (const auto* broken = check_vote(group, vote, leads))
    return broken;
  if (const auto* broken = check_log(group))
    return broken;
  term_ = group.term;
  vote_ = vote;
  commit_ = group.commit;
  commit_term_ = group.entries.term_at(commit_);
  applied_ = group.applied;
  led_until_ = leads ? group.entries.last_index() : 0;
  return nullptr;
}

} // namespace covey::core::raft
