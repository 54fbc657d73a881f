#include "covey/actors/linearizable/leader_work.hpp"

namespace covey {

leader_work::leader_work(core::executor_options options, uint32_t space,
                         uint64_t term, uint64_t last_index)
  : options_(std::move(options)), term_(term), last_index_(last_index),
    meter_(options_.work), rows_(space) {}

void leader_work::run(storage::session& session, task x) {
  rows_.open(session, std::move(x.rows), x.may_miss);
  if (!executor_)
    executor_.emplace(rows_, options_, term_, last_index_);
  x.context.meter = &meter_;
  for (const auto& next : batches) {
    if (executor_->is_entry_full()
        || (executor_->owes_chores() && !x.is_damaged)
        || meter_.has_met_long_operation() || options_.now_us() > x.end_us)
      break;
    ++x.context.random;
    x.context.sender = next.member;
    auto outcome = executor_->run(next.sender, next.batch, x.context);
    auto times = executor_->take_times();
    auto how = executor_->last_run();
    if (how == core::batch_run::on_applied_rows)
      expects_misses = rows_.has_needed_file();
    if (rows_.has_missed() || (outcome && outcome->empty()))
      break;
    auto& result = results.emplace_back();
    if (outcome)
      result = executed_batch{std::move(*outcome), std::move(times), how};
  }
  // Garbage is collected in a read-only keyspace, too.
  x.context.read_only = false;
  if (x.is_damaged && x.chores.value_or(0) != 0)
    executor_->release_abandoned_work(x.context);
  deleted_rows = x.chores && !x.is_damaged
                   ? executor_->do_chores(x.context, *x.chores)
                   : 0;
  if (x.members)
    executor_->sessions().step(*x.members, options_.now_us() / 1000);
  if (x.wants_basis)
    basis = executor_->views.basis(x.context);
  pieces = executor_->cut_pieces();
  rows_.close();
}

} // namespace covey
