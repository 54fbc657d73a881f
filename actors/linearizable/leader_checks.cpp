#include "covey/actors/linearizable/leader_checks.hpp"

#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey {

void leader_checks::add(const check& x, replica_set* replicas) {
  open_.push_back({x, replicas != nullptr
                        ? replicas->request_round(x.partition, x.leadership)
                        : std::nullopt});
}

void leader_checks::collect(replica_set* replicas, uint64_t now_ms,
                            std::vector<core::routed_completion>& out) {
  using kind = core::routed_completion::kind;
  auto has_ended = [&](const open_check& x) {
    auto* replica = replicas != nullptr ? replicas->find(x.partition) : nullptr;
    auto leads
      = x.round && replica != nullptr && replica->leadership() == x.leadership;
    auto is_confirmed
      = leads
        && (*x.round <= replica->raft().as_leader()->confirmed_round()
            || is_planted(planted_,
                          core::raft::planted_bug::release_view_read_early));
    if (leads && !is_confirmed && now_ms < x.deadline_ms)
      return false;
    add_to_batch(out, {x.ticket, is_confirmed ? kind::done : kind::no_leader});
    return true;
  };
  open_.erase(std::remove_if(open_.begin(), open_.end(), has_ended),
              open_.end());
}

} // namespace covey
