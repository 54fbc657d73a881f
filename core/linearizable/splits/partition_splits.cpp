#include "covey/core/linearizable/splits/partition_splits.hpp"

#include "covey/core/linearizable/splits/split_target.hpp"

namespace covey::core {

partition_splits::partition_splits(leader_rows& rows, retry_memory& retries,
                                   const split_options& options, uint64_t term)
  : rows_(rows), retries_(retries), now_us_(options.now_us),
    planted_(options.planted), range_(rows), trimmer_(rows, range_),
    source_(rows, range_, term, options.page_bytes, options.planted),
    size_(rows, range_), load_(now_us_()),
    merge_source_(rows, range_, retries, options.merge_idle_ms),
    merge_target_(rows, range_, retries, options.planted) {}

void partition_splits::follow(execution_context& context) {
  merge_target_.follow(context);
  range_.follow(context);
  source_.follow(context.split);
  size_.follow(context.split.limits);
  auto now_us = now_us_();
  load_.follow(context.split, now_us);
  if (context.split.may_split)
    merge_source_.follow(context, now_us / 1000);
}

void partition_splits::note_item(uint64_t elapsed_us) {
  if (std::exchange(rows_.notes().is_background, false))
    load_.skip_item();
  else
    merge_source_.note_load(load_.note_item(elapsed_us), elapsed_us);
}

operation_status
partition_splits::refusal(const batch& x, const batch_item& item,
                          const execution_context& context) const {
  if (!range_.admits(item, context)
      && !is_split_operation(item.operation.view()))
    return operation_status::wrong_range;
  if (x.writes && source_.is_exporting()
      && source_.holds_writes(now_us_() / 1000))
    return operation_status::deferred;
  return operation_status::ok;
}

operation_result partition_splits::run_export(const export_request& x,
                                              execution_context& context) {
  if (rows_.is_damaged())
    return {
      operation_status::storage_failed, {}, std::string{damaged_rows_text}};
  auto chunk = context.split.is_merge
                 ? encode(merge_source_.export_all(x, context))
                 : source_.next_chunk(x, context, now_us_() / 1000);
  if (context.split.may_split)
    range_.describe(context);
  return {operation_status::ok, {}, std::move(chunk)};
}

operation_result partition_splits::run_import(const import_request& x,
                                              execution_context& context) {
  if (rows_.is_damaged())
    return {
      operation_status::storage_failed, {}, std::string{damaged_rows_text}};
  if (context.split.is_merge) {
    rows_.notes().protocol.reset();
    rows_.notes().private_value.reset();
    auto result = merge_target_.run_import(x, context);
    range_.describe(context);
    return result;
  }
  // An epoch that forced recovery has brought back may use an ID again.
  if (range_.state().split != 0 && range_.state().split != x.split)
    return {
      operation_status::invalid, {}, "the partition has another split's rows"};
  if (is_next_chunk(x, range_, context.split)) {
    if (context.disk_full)
      return {operation_status::disk_full, {}, "the disk is full"};
    if (!import_chunk(x, rows_, range_, retries_, planted_))
      return {operation_status::invalid, {}, "the chunk is damaged"};
  }
  return {operation_status::ok, {}, encode(status_of_import(range_))};
}

split_report partition_splits::report() const {
  split_report result;
  result.advice = size_.advice();
  result.bytes = source_.scanned_bytes();
  result.awaits_pins = source_.awaits_pins();
  result.advises_merge = merge_source_.advises_merge();
  result.measured_bytes = size_.bytes();
  result.awaits_locks = source_.awaits_locks() || merge_source_.awaits_locks();
  result.cost_us = load_.cost_us();
  result.load = load_.load();
  return result;
}

bool partition_splits::has_chores(const split_settings& settings) const {
  auto now_us = now_us_();
  return range_.is_behind(settings) || source_.is_behind(settings)
         || merge_source_.is_behind(settings) || trimmer_.has_work()
         || size_.has_work(settings.limits) || load_.is_due(now_us)
         || (settings.may_split && merge_source_.is_due(now_us / 1000));
}

size_t partition_splits::do_chores(const execution_context& context,
                                   size_t budget) {
  auto trimmed = trimmer_.trim(context.split, budget);
  return trimmed + size_.advance(context.split, budget);
}

} // namespace covey::core
