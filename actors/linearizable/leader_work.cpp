#include "covey/actors/linearizable/leader_work.hpp"

namespace covey {

leader_work::leader_work(core::executor_options options, uint32_t space,
                         uint64_t term, uint64_t last_index)
  : options_(std::move(options)), term_(term), last_index_(last_index),
    meter_(options_.work), rows_(space) {}

void leader_work::run(storage::session& session, task x) {
  rows_.open(session, std::move(x.rows));
  if (!executor_)
    executor_.emplace(rows_, options_, term_, last_index_);
  x.context.meter = &meter_;
  for (const auto& next : batches) {
    if (executor_->is_entry_full() || executor_->owes_chores()
        || meter_.has_met_long_operation() || options_.now_us() > x.end_us)
      break;
    ++x.context.random;
    x.context.sender = next.member;
    auto outcome = executor_->run(next.sender, next.batch, x.context);
    if (outcome && outcome->empty())
      break;
    results.push_back(std::move(outcome));
  }
  // Garbage is collected in a read-only keyspace, too.
  x.context.read_only = false;
  deleted_rows = x.chores ? executor_->do_chores(x.context, *x.chores) : 0;
  if (x.context.may_stage_entries)
    pieces = executor_->cut_pieces();
  rows_.close();
}

} // namespace covey
