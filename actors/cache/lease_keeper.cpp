#include "covey/actors/cache/lease_keeper.hpp"

#include "covey/core/cache/cache_request.hpp"
#include "covey/messages/request_table.hpp"

namespace covey {

namespace {

/// The ID of a request is the time at which it was sent, followed by the bits
/// of a ticket's purpose.
constexpr uint64_t lease_id_step = ticket::max_purpose + 1;

bool confirms(const node_context& node, const core::epoch_id& x) {
  // A node that has lost data may have forgotten a vote.
  return !node.disk.doubt.is_raised() && node.cluster.voted_epoch <= x.number;
}

size_t count_voters(const node_context& node, const core::epoch& current,
                    bool are_reachable) {
  size_t result = 0;
  for (size_t m = 0; m < current.members.size(); ++m)
    if (core::votes(current.members[m])
        && (m == node.self || node.cluster.peers[m].up) == are_reachable)
      ++result;
  return result;
}

} // namespace

replica_answer confirmation(const node_context& node, const core::epoch_id& x) {
  auto result = refusal(0, confirms(node, x) ? errc::none : errc::stale_epoch);
  if (result.code == errc::none)
    result.kind = answer_kind::record;
  // Workers learn of a view through this pointer, which is set last.
  if (auto view = node.newest_view(); node.cluster.newest_view == view.get())
    result.stamp = view->id().number;
  return result;
}

bool can_get_lease(const node_context& node, const core::epoch& current) {
  return count_voters(node, current, true)
         >= core::confirmations_needed(current);
}

bool can_fail_over(const node_context& node, const core::epoch& current) {
  return count_voters(node, current, true) > count_voters(node, current, false);
}

std::optional<replica_op> lease_keeper::next_request(const core::epoch& current,
                                                     bool is_urgent) {
  auto now_us = node_->wall_us();
  if (!lease_.starts_round(current, now_us, is_urgent))
    return std::nullopt;
  if (confirms(*node_, current.id))
    confirm(current, node_->self, now_us);
  core::cache_request request{core::cache_request::kind::confirm};
  request.expected = cache_->own_port(*node_).pack();
  replica_op op;
  op.emplace<replica_cache>().request = encode(request);
  op.id = now_us * lease_id_step + ticket::max_purpose;
  op.epoch = current.id;
  op.deadline_us = now_us + core::lease_duration_us(current);
  return op;
}

bool lease_keeper::is_request(uint64_t id) {
  return id % lease_id_step == ticket::max_purpose;
}

void lease_keeper::receive(const core::epoch& current, core::member_index from,
                           const replica_answer& response) {
  if (auto& adopted = cache_->adopted.at(from); response.stamp > adopted)
    adopted = response.stamp;
  if (response.code == errc::none && from < current.members.size())
    confirm(current, from, response.id / lease_id_step);
}

void lease_keeper::confirm(const core::epoch& current, core::member_index voter,
                           uint64_t asked_us) {
  lease_.confirm(current, current.members[voter].id, asked_us);
  if (lease_.end_us() > cache_->lease_end_us)
    cache_->lease_end_us = lease_.end_us();
}

} // namespace covey
