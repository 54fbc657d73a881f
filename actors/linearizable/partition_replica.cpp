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
  if (x.batch.may_be_stale) {
    if (!stale_)
      stale_
        = std::make_unique<applied_reader>(host_, id_, space_, stale_load_);
    stale_->submit(std::move(x));
  } else if (!leader_ || !leader_->has(x)) {
    queue_batch(queue_, std::move(x));
  }
}

bool partition_replica::is_serving() const {
  const auto* leader = raft_.as_leader();
  return leader != nullptr && leader->is_serving()
         && host_.store.settings().knows(space_);
}

bool partition_replica::has_work(const turn_budget& budget) const {
  return (is_serving() && (!leader_ || leader_->has_work(queue_, budget)))
         || (stale_ && stale_->has_work(budget))
         || (beside_ && is_serving() && beside_->has_work(budget));
}

void partition_replica::execute(const core::partition_settings& settings,
                                const core::host_context& context,
                                turn_budget& budget) {
  if (!is_serving())
    return;
  if (!leader_) {
    leader_term_ = raft_.group().term;
    leader_.emplace(host_, raft_, id_, space_);
  }
  if (leader_term_ != raft_.group().term)
    return;
  leader_->execute(queue_, settings, context, budget);
  if (beside_ || leader_->is_bypassed())
    read_beside_leader(context, budget);
}

void partition_replica::read_beside_leader(core::host_context context,
                                           turn_budget& budget) {
  if (!beside_)
    beside_ = std::make_unique<applied_reader>(host_, id_, space_, stale_load_);
  beside_->collect_returned(budget);
  if (leader_->is_bypassed()) {
    auto plain = std::stable_partition(
      queue_.begin(), queue_.end(), [](const received_batch& x) {
        return !x.batch.is_plain_read || x.batch.is_bulk;
      });
    for (auto i = plain; i != queue_.end(); ++i)
      beside_->submit(std::move(*i));
    queue_.erase(plain, queue_.end());
    context.era = raft_.group().era();
    apply_settings(host_.store.settings().of(space_), context);
    beside_->execute(std::move(context), std::nullopt, budget);
  } else {
    beside_->give_back(queue_);
  }
  std::vector<addressed_response> responses;
  beside_->release(responses);
  for (auto& x : responses)
    leader_->hold(std::move(x));
  leader_->view().note_keys(beside_->used_keys);
  if (!beside_->has_batches() && !leader_->is_bypassed())
    beside_.reset();
}

void partition_replica::serve_stale_reads(uint64_t limit_ms, uint64_t now_ms,
                                          core::host_context context,
                                          turn_budget& budget) {
  const auto& group = raft_.group();
  const auto& settings = host_.store.settings().of(space_);
  core::read_horizon horizon{freshness_.current_ms().value_or(0),
                             now_ms - std::min(now_ms, limit_ms)};
  if (is_planted(group.settings.planted,
                 core::raft::planted_bug::ignore_staleness))
    horizon.required_ms = 0;
  auto is_recent = freshness_.current_ms() >= horizon.required_ms;
  if (limit_ms == 0 || !is_recent || raft_.as_follower().missing()
      || group.is_between_pieces() || !host_.store.settings().knows(space_)
      || settings.epoch.number == 0 || settings.is_closed)
    return stale_->refuse(budget);
  context.era = group.era();
  apply_settings(settings, context);
  stale_->execute(std::move(context), horizon, budget);
}

void partition_replica::write(bool may_send_pages, bool may_postpone) {
  output_ = raft_.take_output(may_send_pages, may_postpone,
                              host_.store.rows().has_room_for_piece());
  host_.store.write(space_, output_);
  for (const auto& step : output_.copy.steps)
    host_.copied_bytes += step.page.size();
  // A new replica of a young partition gets its log instead of a snapshot.
  if (const auto& group = raft_.group();
      !output_.appended.empty()
      && !group.entries.config().has_voter(group.self))
    for (const auto& entry : output_.appended)
      host_.copied_bytes += entry.effects.size();
}

core::raft::output&
partition_replica::finish(std::vector<addressed_response>& responses,
                          turn_budget& budget) {
  auto& out = output_;
  out.copy.steps.clear();
  recycle(out.appended);
  recycle(out.committed);
  auto leads = raft_.as_leader() != nullptr;
  const auto& group = raft_.group();
  if (leader_ && (!leads || leader_term_ != group.term)) {
    leader_->abandon(responses);
    if (auto reader = std::exchange(beside_, nullptr)) {
      reader->refuse(budget, true);
      reader->release(responses);
    }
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
  // A helper may be reading rows that are now being deleted.
  if (stale_ && out.copy.discard)
    stale_->refuse(budget, true);
  if (stale_)
    stale_->release(responses);
  if (out.copy.discard) {
    stale_.reset();
    freshness_ = {};
  }
  freshness_.note_applied(group);
  return out;
}

} // namespace covey
