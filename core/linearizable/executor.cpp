#include "covey/core/linearizable/executor.hpp"

#include "covey/core/linearizable/failed_calls.hpp"
#include "covey/core/linearizable/shared_sources.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Of the rows that one entry deletes to make up for writes.
constexpr size_t max_owed_chores_per_entry = 16'384;
/// Of the memory that is kept for the results of later batches.
constexpr size_t max_idle_result_bytes = 4 << 10;

void release_pins_and_parts(const execution_context& context, uint64_t now_ms,
                            leader_rows& rows, participant& transactions) {
  if (auto id = rows.pins().find_idle(now_ms))
    rows.pins().release(*id);
  transactions.intents().expire(context, now_ms);
}

/// What a retry gets in place of a reply that would double its log entry.
operation_result without_reply(operation_result x) {
  x.bytes.clear();
  append_failure({errc::timed_out, true,
                  "the operation was applied, but its reply was lost "
                  "and too large to keep; read the keys"},
                 x.bytes);
  return x;
}

} // namespace

executor::executor(row_reader& stored, const executor_options& options,
                   uint64_t term, uint64_t last_index)
  : options_(options), rows_(stored, now_ms(), options.planted),
    retries_(rows_, options.request_retention_ms, now_ms(), last_index),
    sweeper_(rows_), splits_(rows_, retries_,
                             {options.now_us, options.split_page_bytes,
                              options.merge_idle_ms, options.planted},
                             term),
    transactions_(
      rows_, retries_,
      [this](auto& body, auto& context, const auto& on_success) {
        return runner_.run_part(body, context, on_success);
      },
      term, now_ms(), options.planted),
    runner_(rows_, options, term,
            {[this](operation x, execution_context& context) {
               return run_step(std::move(x), context);
             },
             [this] {
               splits_.note_command();
             }}) {}

operation_result executor::run_step(operation x, execution_context& context) {
  if (auto* step = std::get_if<transaction_step>(&x))
    return transactions_.run(std::move(*step), context, now_ms());
  rows_.notes().is_background = true;
  if (const auto* request = std::get_if<export_request>(&x))
    return splits_.run_export(*request, context);
  return splits_.run_import(std::get<import_request>(x), context);
}

bool executor::run_item(const batch& x, const batch_item& item,
                        execution_context& context, std::string& results) {
  auto reads_applied_rows = last_run_ == batch_run::on_applied_rows;
  auto is_remembered
    = item.request && !reads_applied_rows
      && !is_planted(options_.planted, raft::planted_bug::forget_request_ids);
  if (is_remembered)
    if (auto known = retries_.find_request(item.request)) {
      results += *known;
      return true;
    }
  auto first = results.size();
  byte_writer out{results};
  auto& result = result_;
  if (auto refusal = splits_.refusal(x, item, context);
      refusal != operation_status::ok) {
    write_result(out, {refusal, {}, {}});
    return true;
  }
  std::string expanded;
  auto bytes = expand_sources(x.items, item, expanded);
  if (reads_applied_rows && !is_plain_read(bytes)) {
    write_result(out, {operation_status::deferred, {}, {}});
    return true;
  }
  auto& locks = rows_.notes().locks;
  if (locks.is_in_use())
    locks.begin_operation(hash64(bytes, context.sender), context.sender,
                          x.writes, now_ms());
  if (!runner_.run_encoded(bytes, context, result)) {
    write_result(out, {operation_status::invalid, {}, "malformed operation"});
    return true;
  }
  if (result.status == operation_status::postponed && !reads_applied_rows)
    return false;
  // The sender moves a long read out of the lanes of the plain ones.
  if (result.status == operation_status::postponed) {
    write_result(out, {operation_status::deferred, {}, {}});
    return false;
  }
  if (locks.is_in_use() && result.status != operation_status::locked)
    locks.end_operation();
  write_result(out, result);
  if (x.writes && !item.request
      && result.bytes.size()
           > context.limits.bytes_returned + options_.batch_bytes) {
    kept_results_ = results.substr(0, first);
    byte_writer kept{kept_results_};
    write_result(kept, without_reply(std::move(result)));
    return true;
  }
  if (is_planted(options_.planted, raft::planted_bug::forget_failed_cas)
      && !result.version)
    return true;
  // A refusal is not stored, so that a retry can succeed later.
  if (is_remembered && !lacks_room(result.status)
      && result.status != operation_status::deferred
      && result.status != operation_status::locked
      && result.status != operation_status::refused
      && result.status != operation_status::wrong_range)
    retries_.remember_request(item.request, results.substr(first));
  return true;
}

std::string executor::run_items(const batch& x, execution_context& context) {
  auto timed_until_us = options_.now_us();
  auto end_us = timed_until_us + options_.batch_us;
  runner_.begin_batch(timed_until_us);
  std::string results;
  kept_results_.clear();
  for (const auto& item : x.items) {
    runner_.timer.begin_item();
    auto is_last = !run_item(x, item, context, results)
                   || &item == &x.items.back()
                   || results.size() >= options_.batch_bytes || is_entry_full()
                   || rows_.stored().has_missed();
    // One reading of the clock both times the items and limits the batch. Small
    // items share a reading, unless the load of their keys is sampled.
    auto is_exact = is_last || context.split.limits.is_automatic
                    || rows_.notes().is_background;
    auto now_us = runner_.recent_us(is_exact);
    if (is_exact || now_us != timed_until_us)
      splits_.note_item(now_us - std::exchange(timed_until_us, now_us));
    if (is_last || now_us >= end_us)
      break;
    // The other results are probably of the same size.
    if (&item == &x.items.front())
      results.reserve(
        std::min((results.size() + 1) * x.items.size(), options_.batch_bytes));
  }
  if (result_.bytes.capacity() + result_.events.capacity()
      > max_idle_result_bytes) {
    std::string{}.swap(result_.bytes);
    std::string{}.swap(result_.events);
  }
  rows_.notes().locks.end_batch();
  return results;
}

std::optional<std::string> executor::run(const uuid& sender, const batch& x,
                                         const host_context& host) {
  last_run_ = batch_run::on_overlay;
  auto is_remembered
    = x.writes
      && !is_planted(options_.planted, raft::planted_bug::forget_replies);
  if (is_remembered) {
    auto last = retries_.last_batch(sender, x);
    if (x.number < last.number
        || (x.number == last.number && last.results.empty()))
      return std::nullopt;
    if (x.number == last.number)
      return std::move(last.results);
  }
  auto context = follow_host(host, evictor_, splits_);
  context.sender_boot = x.number.run;
  if (is_planted(options_.planted, raft::planted_bug::serve_frozen_range))
    context.end_slot += std::exchange(context.frozen_slots, 0);
  if (x.is_plain_read && context.may_read_applied_rows
      && may_read_applied_rows()) {
    last_run_ = batch_run::on_applied_rows;
    rows_.plain_reads.set_open(true, rows_.notes());
    auto results = run_items(x, context);
    rows_.plain_reads.set_open(false, rows_.notes());
    return results;
  }
  auto open_bytes = rows_.open_bytes();
  auto results = run_items(x, context);
  if (x.may_go_unlogged && rows_.open_bytes() == open_bytes)
    last_run_ = batch_run::unlogged;
  else if (is_remembered && !results.empty())
    retries_.remember_batch(sender, x,
                            kept_results_.empty() ? results : kept_results_);
  return results;
}

bool executor::has_chores(uint64_t date_ms, bool may_expire,
                          const feed_settings& feed,
                          const split_settings& split,
                          const eviction_settings& eviction) const {
  return has_rows_to_delete(date_ms, may_expire, feed, split)
         || (splits_.may_sweep() && evictor_.has_work(eviction));
}

bool executor::has_rows_to_delete(uint64_t date_ms, bool may_expire,
                                  const feed_settings& feed,
                                  const split_settings& split) const {
  auto monotonic_ms = now_ms();
  return (splits_.may_sweep() && sweeper_.has_work(date_ms, may_expire))
         || splits_.has_chores(split) || retries_.has_chores(monotonic_ms)
         || has_abandoned_work()
         || rows_.feed().has_chores(feed, date_ms, may_expire);
}

bool executor::has_abandoned_work() const {
  auto monotonic_ms = now_ms();
  return rows_.pins().find_idle(monotonic_ms)
         || transactions_.intents().has_overdue(monotonic_ms);
}

void executor::release_abandoned_work(const host_context& host) {
  auto context
    = is_planted(options_.planted, raft::planted_bug::abort_parts_after_damage)
        ? execution_context{host, host.initial_range}
        : follow_host(host, evictor_, splits_);
  release_pins_and_parts(context, now_ms(), rows_, transactions_);
}

size_t executor::do_chores(const host_context& host, size_t budget) {
  auto context = follow_host(host, evictor_, splits_);
  auto count = delete_rows(context, budget);
  if (splits_.may_sweep())
    count += evictor_.evict(context, budget, splits_.has_foreign_rows());
  return count;
}

size_t executor::delete_rows(const execution_context& context, size_t budget) {
  if (!has_rows_to_delete(context.now_ms, context.may_expire, context.feed,
                          context.split)) {
    owed_chores_ = 0;
    return 0;
  }
  owed_chores_ += rows_.open_rows();
  auto share = std::min(owed_chores_, max_owed_chores_per_entry);
  owed_chores_ -= share;
  budget += share;
  if (budget == 0)
    return 0;
  release_pins_and_parts(context, now_ms(), rows_, transactions_);
  auto swept = splits_.may_sweep() ? sweeper_.sweep(context, budget, share) : 0;
  swept += splits_.do_chores(context, budget);
  return swept + retries_.do_chores(now_ms(), budget)
         + rows_.feed().trim(context, budget);
}

std::string executor::seal(uint64_t index) {
  retries_.close_entry(index, now_ms());
  splits_.close_entry();
  evictor_.close_entry();
  return rows_.seal(index);
}

} // namespace covey::core
