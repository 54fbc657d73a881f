#include "covey/actors/linearizable/partition_replica.hpp"

#include "covey/core/base/spare_batches.hpp"

namespace covey {

partition_replica::partition_replica(const partition_leader::services& host,
                                     partition_store::stored_replica stored,
                                     core::raft::voter_id self,
                                     const core::raft::options& options,
                                     uint64_t seed)
  : host_(host), id_(stored.id), space_(stored.space),
    raft_(self, options, stored.state, std::move(stored.entries), seed) {}

void partition_replica::submit(received_batch x) {
  if (leader_ && leader_->has(x))
    return;
  for (auto& waiting : queue_)
    if (waiting.member == x.member && waiting.batch.lane == x.batch.lane) {
      if (waiting.batch.number < x.batch.number)
        waiting = std::move(x);
      return;
    }
  queue_.push_back(std::move(x));
}

bool partition_replica::is_serving() const {
  const auto* leader = raft_.as_leader();
  return leader != nullptr && leader->is_serving()
         && host_.store.knows_settings();
}

bool partition_replica::has_work(const turn_budget& budget) const {
  return is_serving() && (!leader_ || leader_->has_work(queue_, budget));
}

void partition_replica::execute(const core::partition_settings& settings,
                                const core::execution_context& context,
                                turn_budget& budget) {
  if (!is_serving())
    return;
  if (!leader_) {
    leader_term_ = raft_.group().term;
    leader_.emplace(host_, raft_, id_, space_);
  }
  if (leader_term_ == raft_.group().term)
    leader_->execute(queue_, settings, context, budget);
}

void partition_replica::write(bool may_send_pages) {
  output_ = raft_.take_output(may_send_pages);
  host_.store.write(space_, output_);
}

uint64_t partition_replica::finish(std::vector<core::group_message>& messages,
                                   std::vector<addressed_response>& responses) {
  auto out = std::exchange(output_, {});
  for (auto& x : out.messages)
    add_to_batch(messages, {id_, std::move(x)});
  recycle(out.messages);
  recycle(out.appended);
  recycle(out.committed);
  auto leads = raft_.as_leader() != nullptr;
  const auto& group = raft_.group();
  if (leader_ && (!leads || leader_term_ != group.term)) {
    leader_->abandon(responses);
    if (!is_planted(group.settings.planted,
                    core::raft::planted_bug::keep_overlay))
      leader_.reset();
    leader_term_ = group.term;
  }
  if ((!leads || is_closed()) && !queue_.empty())
    for (const auto& x : std::exchange(queue_, {}))
      responses.push_back(response_to(x, core::batch_response::kind::refused));
  if (leads && leader_)
    leader_->release(responses);
  return out.write;
}

} // namespace covey
