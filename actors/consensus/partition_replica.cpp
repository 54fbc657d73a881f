#include "covey/actors/consensus/partition_replica.hpp"

#include "covey/core/base/spare_batches.hpp"

namespace covey {

namespace {

/// No batch runs while this much is waiting for a majority.
constexpr uint64_t max_unapplied_bytes = 8 << 20;

} // namespace

partition_replica::partition_replica(partition_store& store,
                                     const core::executor_options& execution,
                                     partition_store::stored_replica stored,
                                     core::raft::voter_id self,
                                     const core::raft::options& options,
                                     uint64_t seed)
  : store_(store), execution_(execution), id_(stored.id), space_(stored.space),
    raft_(self, options, stored.state, std::move(stored.entries), seed) {}

void partition_replica::submit(received_batch x) {
  for (auto& waiting : queue_)
    if (waiting.member == x.member && waiting.batch.lane == x.batch.lane) {
      if (waiting.batch.number < x.batch.number)
        waiting = std::move(x);
      return;
    }
  queue_.push_back(std::move(x));
}

addressed_response
partition_replica::response_to(const received_batch& x,
                               core::batch_response::kind what) const {
  return {x.member, {id_, x.batch.lane, x.batch.number, what, 0, {}, {}}};
}

bool partition_replica::has_runnable_batch() const {
  const auto* leader = raft_.as_leader();
  const auto& group = raft_.group();
  return !queue_.empty() && !is_closed() && leader != nullptr
         && leader->is_serving()
         && group.entries.bytes_between(group.applied,
                                        group.entries.last_index())
              < max_unapplied_bytes;
}

core::raft::leader* partition_replica::serving_leader() {
  auto* leader = raft_.as_leader();
  const auto& group = raft_.group();
  if (leader == nullptr || !leader->is_serving())
    return nullptr;
  if (!executor_) {
    executor_term_ = group.term;
    executor_.emplace(rows_.emplace(store_, space_), execution_, group.term,
                      group.entries.last_index());
    settings_ = core::read_settings(*rows_);
  }
  return executor_term_ == group.term ? leader : nullptr;
}

void partition_replica::log_settings(const core::partition_settings& x) {
  auto* leader = serving_leader();
  if (leader == nullptr || !(settings_.epoch < x.epoch))
    return;
  settings_ = x;
  leader->propose(core::effects_of(x));
}

size_t partition_replica::execute(core::execution_context context,
                                  uint64_t end_us, size_t chores) {
  auto* leader = serving_leader();
  if (leader == nullptr)
    return 0;
  const auto& group = raft_.group();
  context.era = group.era();
  context.disk_full = !leader->may_grow();
  context.read_only = settings_.is_read_only;
  context.default_ttl_ms = settings_.default_ttl_s * 1000;
  auto first_held = held_.size();
  while (has_runnable_batch() && !executor_->is_entry_full()
         && !executor_->owes_chores() && execution_.now_us() <= end_us) {
    auto x = std::move(queue_.front());
    queue_.pop_front();
    ++context.random;
    if (auto results = executor_->run(x.sender, x.batch, context)) {
      held_.push_back(
        {0, 0, response_to(x, core::batch_response::kind::executed)});
      held_.back().response.second.results = std::move(*results);
    }
    recycle(x.batch.items);
  }
  size_t deleted = 0;
  // Garbage is collected in a read-only keyspace, too.
  context.read_only = false;
  if (group.entries.bytes_between(group.applied, group.entries.last_index())
      < max_unapplied_bytes)
    deleted = executor_->do_chores(context, chores);
  auto effects = executor_->seal(group.entries.last_index() + 1);
  // A committed entry also proves that this replica led after the execution.
  uint64_t round = 0;
  if (!effects.empty())
    leader->propose(std::move(effects));
  else if (held_.size() > first_held)
    round = leader->request_round();
  auto reads_uncommitted
    = round != 0
      && is_planted(group.settings.planted,
                    core::raft::planted_bug::read_uncommitted);
  for (auto i = first_held; i < held_.size(); ++i) {
    held_[i].index = reads_uncommitted ? 0 : group.entries.last_index();
    held_[i].round = round;
  }
  return deleted;
}

void partition_replica::write(bool may_send_pages) {
  output_ = raft_.take_output(may_send_pages);
  store_.write(id_, space_, output_);
}

void partition_replica::end_leadership(
  std::vector<addressed_response>& responses) {
  for (auto& x : std::exchange(held_, {})) {
    x.response.second.what = core::batch_response::kind::abandoned;
    x.response.second.results = {};
    responses.push_back(std::move(x.response));
  }
  if (!is_planted(raft_.group().settings.planted,
                  core::raft::planted_bug::keep_overlay))
    executor_.reset();
  executor_term_ = raft_.group().term;
}

uint64_t partition_replica::finish(std::vector<core::group_message>& messages,
                                   std::vector<addressed_response>& responses) {
  auto out = std::exchange(output_, {});
  for (auto& x : out.messages) {
    auto* step = std::get_if<core::raft::snapshot_step>(&x.body);
    if (step != nullptr && step->has_page)
      store_.fill_page(space_, *step);
    add_to_batch(messages, {id_, std::move(x)});
  }
  recycle(out.messages);
  recycle(out.appended);
  recycle(out.committed);
  const auto* leader = raft_.as_leader();
  const auto& group = raft_.group();
  if (executor_ && (leader == nullptr || executor_term_ != group.term))
    end_leadership(responses);
  if ((leader == nullptr || is_closed()) && !queue_.empty())
    for (const auto& x : std::exchange(queue_, {}))
      responses.push_back(response_to(x, core::batch_response::kind::refused));
  if (leader == nullptr || !executor_)
    return out.write;
  executor_->applied(group.applied);
  auto confirmed = held_.empty() ? 0 : leader->confirmed_round();
  for (auto i = held_.begin(); i != held_.end();) {
    if (i->index > group.applied || i->round > confirmed) {
      ++i;
      continue;
    }
    add_to_batch(responses, std::move(i->response));
    i = held_.erase(i);
  }
  return out.write;
}

} // namespace covey
