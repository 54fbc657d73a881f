#include "covey/actors/linearizable/partition_leader.hpp"

#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey {

namespace {

using response_kind = core::batch_response::kind;

/// No batch runs while this much is waiting for a majority.
constexpr uint64_t max_unapplied_bytes = 8 << 20;
/// A helper starts no batch after this time, so that a long queue does not make
/// its job look like a slow disk.
constexpr uint64_t helper_turn_us = 50'000;

bool needs_round(const core::raft::group_state& group) {
  return !group.entries.config().has_quorum([&](core::raft::voter_id id) {
    return id == group.self;
  });
}

bool is_plain_batch(const received_batch& x) {
  return x.batch.is_plain_read;
}

} // namespace

addressed_response response_to(const received_batch& x, response_kind what) {
  return {x.member,
          {x.batch.partition, x.batch.lane, x.batch.number, what, 0, {}, {}}};
}

core::batch_response notice_of(const core::partition_id& id,
                               std::string_view what, uint64_t number) {
  return {id, 0,  {0, number},      response_kind::leader_report,
          0,  {}, std::string{what}};
}

void queue_batch(std::vector<received_batch>& queue, received_batch x) {
  for (auto& waiting : queue)
    if (waiting.member == x.member && waiting.batch.lane == x.batch.lane) {
      if (waiting.batch.number < x.batch.number)
        waiting = std::move(x);
      return;
    }
  queue.push_back(std::move(x));
}

void take_runnable(std::vector<received_batch>& queue,
                   std::vector<received_batch>& out, turn_budget& budget,
                   bool may_write) {
  size_t kept = 0;
  // A bulk batch keeps its position, or it would be left over in every turn
  // that runs out of time.
  for (auto& x : queue)
    if (x.batch.is_bulk ? budget.bulk_batches > 0
                        : may_write || !x.batch.writes) {
      budget.bulk_batches -= x.batch.is_bulk ? 1 : 0;
      out.push_back(std::move(x));
    } else {
      std::swap(queue[kept++], x);
    }
  queue.resize(kept);
}

void apply_settings(const core::partition_settings& settings,
                    core::host_context& context) {
  context.read_only = settings.is_read_only;
  context.standby = settings.standby;
  // A standby equals a point, and later points delete the expired keys.
  context.may_expire = context.may_expire && settings.standby == 0;
  context.default_ttl_ms = settings.default_ttl_s * 1000;
  context.feed = settings.feed;
  context.eviction.policy = settings.eviction.policy;
  context.eviction.max_bytes = settings.eviction.max_bytes;
  context.eviction.tracked_keys = settings.eviction.tracked_keys;
  context.split = settings.split;
}

partition_leader::partition_leader(const services& host, core::raft::node& raft,
                                   core::partition_id id, uint32_t space)
  : host_(host), raft_(raft), id_(id), space_(space),
    settings_(host.store.settings().of(space)),
    work_(std::make_shared<leader_work>(host.execution, space,
                                        raft.group().term,
                                        raft.group().entries.last_index())),
    changes_(host.changes, host.keyspace_of(id)), view_(host.views, id, space),
    copied_rows_(host.jobs, space, host.execution.split_page_bytes) {}

partition_leader::~partition_leader() {
  work_->meter().cancel();
}

bool partition_leader::has(const received_batch& x) const {
  const auto& batches = work_->batches;
  return std::any_of(batches.begin(), batches.end(), [&](const auto& other) {
    return other.member == x.member && other.batch.lane == x.batch.lane
           && other.batch.number == x.batch.number;
  });
}

bool partition_leader::is_log_congested() const {
  const auto& group = raft_.group();
  return group.entries.bytes_between(group.applied, group.entries.last_index())
         >= max_unapplied_bytes;
}

bool partition_leader::may_write(const std::vector<received_batch>& queue,
                                 const turn_budget& budget) const {
  const auto& settings = raft_.group().settings;
  if (!budget.may_write || !budget.may_await_sync || !raft_.awaits_flush()
      || !settings.may_gather() || !runs_->may_gather_writes())
    return budget.may_write;
  size_t bytes = 0;
  for (const auto& x : queue)
    for (const auto& item : x.batch.items)
      bytes += item.operation.size();
  return bytes >= settings.gathered_bytes;
}

bool partition_leader::has_work(const std::vector<received_batch>& queue,
                                const turn_budget& budget) const {
  if (!runs_->is(phase::idle))
    return runs_->is(phase::done);
  if (queue.empty() || is_closed() || is_log_congested()
      || (runs_->awaits_long_run() && budget.long_operations == 0)
      || (awaited_memory_ && !awaited_memory_->is_admitted()))
    return false;
  auto reads = [](const received_batch& x) {
    return !x.batch.writes;
  };
  return std::any_of(queue.begin(), queue.end(), reads)
         || may_write(queue, budget);
}

bool partition_leader::has_session_chores() const {
  auto* executor = work_->executor();
  return host_.members && executor != nullptr
         && executor->sessions().is_due(host_.ticked_us / 1000);
}

void partition_leader::renew_when_repaired() {
  auto damage = host_.damaged_spaces.find(space_);
  auto is_repaired = damage == host_.damaged_spaces.end();
  if ((is_repaired || damage->second)
      && runs_->may_renew(host_.execution.now_us(), is_repaired))
    raft_.renew_term();
}

core::feed_settings partition_leader::feed_in_force() const {
  auto result = settings_.feed;
  if (result.is_on() && result.max_mb == core::feed_settings{}.max_mb
      && host_.cramped_feeds.count(id_) == 0)
    result.max_mb = core::max_feed_mb;
  return result;
}

bool partition_leader::has_chores(uint64_t date_ms, bool may_expire,
                                  const core::eviction_limits& limits) const {
  if (!runs_->is(phase::idle))
    return !runs_->is(phase::lent);
  const auto* executor = work_->executor();
  // The other chores scan rows outside of operations, and would spoil the term.
  if (host_.damaged_spaces.count(space_) != 0)
    return executor != nullptr && executor->has_abandoned_work();
  auto eviction = settings_.eviction;
  eviction.limits = limits;
  return executor == nullptr || has_session_chores()
         || executor->has_chores(date_ms, may_expire && settings_.standby == 0,
                                 feed_in_force(), settings_.split, eviction);
}

bool partition_leader::expects_hits(const leader_work::task& x) const {
  const auto& batches = work_->batches;
  const auto* executor = work_->executor();
  return !work_->expects_misses && !batches.empty()
         && std::all_of(batches.begin(), batches.end(), is_plain_batch)
         && x.context.may_read_applied_rows && executor != nullptr
         && executor->may_read_applied_rows() && !executor->owes_chores()
         && (x.chores.value_or(0) == 0
             || !has_chores(x.context.now_ms, x.context.may_expire,
                            x.context.eviction.limits));
}

void partition_leader::lend(leader_work::task x, bool is_long) {
  runs_->lend();
  // A write-out would show the helper parts of the entries that are applied
  // meanwhile, which only the overlay hides.
  std::shared_ptr<const void> hold;
  const auto& batches = work_->batches;
  if (raft_.group().applied < raft_.group().entries.last_index()) {
    const auto& rows = host_.store.rows();
    x.context.may_read_applied_rows
      &= !is_long && !rows.awaits_write_out()
         && std::any_of(batches.begin(), batches.end(), is_plain_batch);
    if (x.context.may_read_applied_rows)
      hold = rows.hold_write_out();
  }
  auto run
    = [work = work_, x = std::move(x), is_long,
       now_us = host_.execution.now_us](storage::session& session) mutable {
        x.end_us = is_long ? UINT64_MAX : now_us() + helper_turn_us;
        work->run(session, std::move(x));
      };
  host_.jobs.add(
    {0, false, std::move(run), is_long},
    [&host = host_, runs = runs_, id = id_, is_long, memory = memory_, hold] {
      runs->finish();
      host.on_returned(id, is_long);
    });
}

void partition_leader::start(std::vector<received_batch>& queue,
                             const core::host_context& context,
                             turn_budget& budget) {
  auto& batches = work_->batches;
  auto writes = may_write(queue, budget);
  if (has_work(queue, budget))
    take_runnable(queue, batches, budget, writes);
  std::optional<size_t> chores;
  auto is_damaged = host_.damaged_spaces.count(space_) != 0;
  if (!is_log_congested())
    chores = writes ? budget.chores : 0;
  if (batches.empty()
      && (chores.value_or(0) == 0
          || !has_chores(context.now_ms, context.may_expire,
                         context.eviction.limits)))
    return;
  leader_work::task x{host_.store.rows().view(), context, budget.end_us, chores,
                      is_damaged};
  if (chores.value_or(0) != 0 && !is_damaged && has_session_chores())
    x.members = host_.members;
  x.wants_basis = view_.terms() == nullptr && !is_damaged && !is_closed();
  runs_->begin(!batches.empty() && budget.long_operations > 0,
               host_.execution.now_us);
  auto is_long = runs_->runs_long();
  if (is_long)
    memory_ = std::exchange(awaited_memory_, nullptr);
  work_->meter().begin_series(is_long, memory_ != nullptr);
  budget.long_operations -= is_long ? 1 : 0;
  if (is_long || (!budget.rows_are_cached && !expects_hits(x)))
    return lend(std::move(x), is_long);
  if (!budget.rows_are_cached) {
    x.may_miss = true;
    x.chores.reset();
  }
  auto has_writes
    = std::any_of(batches.begin(), batches.end(), [](const auto& received) {
        return received.batch.writes;
      });
  auto began_us = has_writes ? host_.execution.now_us() : 0;
  work_->run(host_.store.session(), std::move(x));
  if (has_writes)
    runs_->note_writes(host_.execution.now_us() - began_us);
  runs_->finish();
}

void partition_leader::propose(std::vector<received_batch>& queue,
                               turn_budget& budget) {
  if (storage::is_damage(work_->failure())) {
    runs_->spoil(host_.execution.now_us());
    view_.withdraw();
    memory_.reset();
    awaited_memory_.reset();
    return;
  }
  host_.store.check(work_->failure());
  runs_->note_proposed();
  budget.chores -= std::min(budget.chores, work_->deleted_rows);
  auto needs_memory = work_->meter().has_postponed_large_operation();
  if (work_->meter().has_met_long_operation()
      && runs_->note_long_operation(host_.execution.now_us(), needs_memory))
    ++budget.activity.long_operations;
  auto& batches = work_->batches;
  auto& results = work_->results;
  const auto& group = raft_.group();
  auto pieces = std::exchange(work_->pieces, {});
  auto index = group.entries.last_index() + 1 + pieces.size();
  auto effects = work_->executor()->seal(index);
  auto basis = std::exchange(work_->basis, std::nullopt);
  if (!work_->executor()->views.is_allowed() || host_.store.failed())
    view_.withdraw();
  else if (basis)
    view_.publish(std::move(*basis), needs_round(group));
  changes_.proposed(index, work_->executor()->take_changes());
  feed_waiters_.merge(work_->executor()->take_feed_waiters());
  lock_waiters_.merge(work_->executor()->take_lock_waiters());
  splits_ = work_->executor()->report_splits();
  budget.activity.evictions += work_->executor()->take_evictions();
  room_ = work_->executor()->claim_room();
  auto earlier_aborts = locks_.aborts;
  locks_ = work_->executor()->report_locks();
  budget.activity.aborts += locks_.aborts - earlier_aborts;
  if (!budget.rows_are_cached && settings_.split.split != 0)
    copied_rows_.read(work_->executor()->next_copied_row(),
                      host_.store.rows().view());
  overdue_parts_ = work_->executor()->overdue_parts();
  next_expiry_ms_ = work_->executor()->backlog().next_expiry_ms;
  // A committed entry also proves that this replica led after the execution.
  auto has_entry = !effects.empty() || !pieces.empty();
  if (has_entry)
    raft_.as_leader()->propose(std::move(effects), std::move(pieces));
  auto next = batches.begin();
  for (auto& result : results) {
    if (result) {
      auto awaits_log = result->how != core::batch_run::on_applied_rows;
      auto round = awaits_log && has_entry
                     ? 0
                     : raft_.as_leader()->request_round(next->batch.witness);
      held_.push_back({awaits_log ? group.entries.last_index() : 0, round,
                       response_to(*next, response_kind::executed), memory_});
      result->move_to(*next, held_.back().response.second);
    }
    recycle((next++)->batch.items);
  }
  queue.insert(queue.begin(), std::make_move_iterator(next),
               std::make_move_iterator(batches.end()));
  batches.clear();
  results.clear();
  memory_.reset();
  if (needs_memory && !queue.empty())
    awaited_memory_ = std::make_shared<operation_queue::place>(
      host_.large_queue, host_.max_large_operations);
}

void partition_leader::execute(std::vector<received_batch>& queue,
                               const core::partition_settings& settings,
                               core::host_context context,
                               turn_budget& budget) {
  // A tracked read must not pass a long write that reports no change.
  if (!records_changes_ && changes_.is_wanted())
    view_.withdraw();
  if (runs_->is(phase::done)) {
    propose(queue, budget);
    // Another partition may be waiting to run a long operation.
    if (runs_->runs_long())
      return;
  }
  if (runs_->is(phase::spoiled))
    return renew_when_repaired();
  if (!runs_->is(phase::idle))
    return;
  if (settings_.epoch < settings.epoch) {
    settings_ = settings;
    view_.withdraw();
    fence_index_ = raft_.as_leader()->propose(core::effects_of(settings));
  }
  context.era = raft_.group().era();
  context.disk_full = !raft_.as_leader()->may_grow();
  context.records_changes = changes_.is_wanted();
  // A client would cache the old value of a write that reports no change.
  if (!std::exchange(records_changes_, context.records_changes)
      && context.records_changes) {
    view_.withdraw();
    fence_index_ = raft_.group().entries.last_index();
  }
  context.may_read_applied_rows = raft_.group().applied >= fence_index_;
  apply_settings(settings_, context);
  context.feed = feed_in_force();
  // The limits are of an older epoch, whose quota may have been lower.
  if (settings.eviction.max_bytes != settings_.eviction.max_bytes)
    context.eviction.limits = {};
  context.reads_ahead = copied_rows_.is_running();
  if (queue.empty())
    runs_->note_empty_queue();
  if (auto* executor = work_->executor())
    view_.report_usage(executor->views);
  // A leader that cannot run its operation must not hold up the others.
  if (awaited_memory_
      && (!runs_->awaits_long_run() || is_closed() || is_log_congested()))
    awaited_memory_.reset();
  start(queue, context, budget);
  if (runs_->is(phase::done))
    propose(queue, budget);
}

void partition_leader::hold(addressed_response x) {
  held_.push_back({0, raft_.as_leader()->request_round({}), std::move(x), {}});
}

void partition_leader::tick(bool has_date) {
  if (!has_date)
    view_.withdraw();
  if (auto* executor = runs_->is(phase::idle) ? work_->executor() : nullptr)
    view_.report_usage(executor->views);
}

void partition_leader::release(std::vector<addressed_response>& out) {
  const auto& group = raft_.group();
  // Another voter could be elected once it has the new configuration.
  if (const auto* terms = view_.terms();
      terms != nullptr && !terms->needs_round && needs_round(group))
    view_.withdraw();
  if (!runs_->is(phase::lent) && work_->executor() != nullptr)
    work_->executor()->applied(group.applied);
  changes_.applied(group.applied);
  // A notice need not wait for the commit, because the request that follows
  // does.
  auto notify = [&](std::set<uint32_t>& members, std::string_view notice) {
    for (auto member : members)
      out.emplace_back(static_cast<core::member_index>(member),
                       notice_of(id_, notice));
    members.clear();
  };
  notify(feed_waiters_, core::notice::feed);
  notify(lock_waiters_, core::notice::unlocked);
  uint64_t confirmed = 0;
  for (auto i = held_.begin(); i != held_.end();) {
    if (i->round > confirmed)
      confirmed = raft_.as_leader()->confirmed_round();
    if (i->index > group.applied || i->round > confirmed) {
      ++i;
      continue;
    }
    add_to_batch(out, std::move(i->response));
    i = held_.erase(i);
  }
}

void partition_leader::abandon(std::vector<addressed_response>& out) {
  view_.withdraw();
  for (auto& x : std::exchange(held_, {})) {
    x.response.second.what = response_kind::abandoned;
    x.response.second.results = {};
    out.push_back(std::move(x.response));
  }
  // Their effects were not proposed.
  for (const auto& x : work_->batches)
    out.push_back(response_to(x, response_kind::refused));
}

} // namespace covey
