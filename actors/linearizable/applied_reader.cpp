#include "covey/actors/linearizable/applied_reader.hpp"

#include "covey/core/base/spare_batches.hpp"

namespace covey {

void applied_reader::work::run(storage::session& session, leader_work::task x,
                               std::optional<core::read_horizon> horizon) {
  rows.open(session, std::move(x.rows), x.may_miss);
  rows.allow_misses(true);
  x.context.meter = &meter;
  for (const auto& next : batches) {
    if (!results.empty()
        && (meter.has_met_long_operation() || options.now_us() > x.end_us))
      break;
    ++x.context.random;
    auto bytes = executor.run(rows, next.batch, x.context, horizon);
    if (bytes.empty() || rows.has_missed())
      break;
    results.push_back({std::move(bytes), executor.take_times()});
  }
  rows.close();
}

applied_reader::applied_reader(const partition_leader::services& host,
                               core::partition_id id, uint32_t space,
                               core::stale_load& load)
  : host_(host), id_(id), space_(space), load_(load),
    work_(std::make_shared<work>(host.execution, space)) {}

applied_reader::~applied_reader() {
  work_->meter.cancel();
}

bool applied_reader::has_work(const turn_budget& budget) const {
  if (work_->is_lent || !work_->batches.empty())
    return !work_->is_lent;
  auto needs_helper
    = needs_long_run_
      || (!budget.rows_are_cached && work_->rows.has_needed_file());
  return !queue_.empty() && (!needs_long_run_ || budget.long_operations > 0)
         && !(needs_helper && host_.store.rows().awaits_write_out());
}

void applied_reader::collect(turn_budget& budget) {
  auto& batches = work_->batches;
  auto is_spoiled = storage::is_damage(work_->rows.failure());
  if (!is_spoiled)
    host_.store.check(work_->rows.failure());
  load_.note_reads(work_->executor.load());
  auto& keys = work_->executor.used_keys;
  used_keys.insert(used_keys.end(), keys.begin(), keys.end());
  keys.clear();
  needs_long_run_ = work_->is_stale && work_->meter.has_met_long_operation()
                    && work_->results.size() < batches.size();
  auto next = batches.begin();
  for (auto& executed : work_->results) {
    responses_.push_back(
      response_to(*next, core::batch_response::kind::executed));
    executed.move_to(*next, responses_.back().second);
    const auto& results = responses_.back().second.results;
    core::byte_reader in{results.view()};
    while (work_->is_stale && in.ok() && in.remaining() > 0)
      ++(core::read_result(in, results).status
             == core::operation_status::deferred
           ? budget.activity.refused_stale_reads
           : budget.activity.stale_reads);
    recycle((next++)->batch.items);
  }
  queue_.insert(queue_.begin(), std::make_move_iterator(next),
                std::make_move_iterator(batches.end()));
  batches.clear();
  work_->results.clear();
  // The operations after the failed read were left to the leader, but what the
  // executor remembers may be wrong.
  if (is_spoiled)
    work_ = std::make_shared<work>(host_.execution, space_);
}

void applied_reader::execute(core::host_context context,
                             std::optional<core::read_horizon> horizon,
                             turn_budget& budget) {
  collect_returned(budget);
  if (!has_work(budget))
    return;
  take_runnable(queue_, work_->batches, budget, false);
  if (work_->batches.empty())
    return;
  work_->is_stale = horizon.has_value();
  auto& rows = host_.store.rows();
  leader_work::task x{rows.view(), std::move(context), budget.end_us, {}};
  auto is_long = needs_long_run_;
  work_->meter.begin_series(is_long);
  if (!is_long && (budget.rows_are_cached || !work_->rows.has_needed_file())) {
    x.may_miss = !budget.rows_are_cached;
    work_->run(host_.store.session(), std::move(x), horizon);
    return collect(budget);
  }
  budget.long_operations -= is_long ? 1 : 0;
  work_->is_lent = true;
  // As for a leader, a long queue must not look like a slow disk.
  constexpr uint64_t turn_us = 50'000;
  x.end_us = is_long ? UINT64_MAX : host_.execution.now_us() + turn_us;
  auto run = [lent = work_, x = std::move(x),
              horizon](storage::session& session) mutable {
    lent->run(session, std::move(x), horizon);
  };
  // A write-out would show the helper later entries.
  host_.jobs.add({0, false, std::move(run), is_long},
                 [&host = host_, lent = work_, id = id_, is_long,
                  hold = rows.hold_write_out()] {
                   lent->is_lent = false;
                   host.on_returned(id, is_long);
                 });
}

void applied_reader::refuse(turn_budget& budget, bool is_void) {
  if (!is_void)
    collect_returned(budget);
  auto refuse_all = [&](const std::vector<received_batch>& batches) {
    for (const auto& x : batches) {
      budget.activity.refused_stale_reads += x.batch.items.size();
      responses_.push_back(response_to(x, core::batch_response::kind::refused));
    }
  };
  refuse_all(std::exchange(queue_, {}));
  if (is_void)
    refuse_all(work_->batches);
  needs_long_run_ = false;
}

void applied_reader::give_back(std::vector<received_batch>& out) {
  for (auto& x : std::exchange(queue_, {}))
    queue_batch(out, std::move(x));
}

void applied_reader::release(std::vector<addressed_response>& out) {
  for (auto& x : responses_)
    add_to_batch(out, std::move(x));
  responses_.clear();
}

} // namespace covey
