// Runs the operations of clients on the rows of a partition.

#pragma once

#include "covey/core/linearizable/call_timer.hpp"
#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/raft/group_state.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core {

struct executor_options {
  /// Must be set.
  const procedure_table* procedures = nullptr;
  /// Monotonic time.
  std::function<uint64_t()> now_us;
  /// A batch stops early after this time, or with this many bytes of results or
  /// of effects in the open entry.
  uint64_t batch_us = 10'000;
  size_t batch_bytes = 1 << 20;
  /// Effects of twice this size or more are logged in pieces of this size.
  size_t piece_bytes = 1 << 20;
  /// Of the rows that the copy of a split scans at a time.
  size_t split_page_bytes = 512 << 10;
  /// A small partition advises a merge once it has been idle for this long.
  uint64_t merge_idle_ms = 300'000;
  work_limits work;
  uint64_t request_retention_ms = 120'000;
  raft::planted_bug planted = raft::planted_bug::none;
};

/// Makes each operation atomic, and applies its limits. It knows nothing of
/// retries, ranges and replication.
class operation_runner {
public:
  struct hooks {
    /// Runs a step of a transaction, a split or a merge.
    std::function<operation_result(operation, execution_context&)> run_step;
    /// Called after each command while splits are automatic.
    std::function<void()> note_command;
  };

  /// `rows` and `options` outlive the runner.
  operation_runner(leader_rows& rows, const executor_options& options,
                   uint64_t term, hooks owner)
    : rows_(rows), options_(options), term_(term), owner_(std::move(owner)) {}

  void begin_batch(uint64_t now_us) {
    clock_us_ = now_us;
    untimed_units_ = earlier_units_ = 0;
    batch_end_us_ = now_us + options_.batch_us;
    timer.begin_batch();
  }
  /// Called between operations. Unless `is_exact`, it returns an earlier
  /// reading of the clock while little work has been done since.
  uint64_t recent_us(bool is_exact) {
    if (is_exact || ++untimed_units_ > max_untimed_units())
      read_clock();
    earlier_units_ = untimed_units_;
    return clock_us_;
  }
  /// Whether a batch with this many bytes of results must end.
  bool must_stop(size_t result_bytes) {
    return result_bytes >= options_.batch_bytes
           || rows_.open_bytes() >= options_.batch_bytes
           || rows_.stored().has_missed() || recent_us(false) >= batch_end_us_;
  }
  /// Overwrites `out`, and reuses its memory. False if the operation is
  /// malformed.
  bool run_encoded(std::string_view bytes, execution_context& context,
                   operation_result& out);
  /// The `body_runner` of transactions across partitions.
  operation_result run_part(operation& x, execution_context& context,
                            const std::function<void(database&)>& on_success);

  /// Its owner begins each item, and takes the times after an exact reading.
  call_timer timer;

private:
  void read_clock();
  uint64_t now_ms() const {
    return options_.now_us() / 1000;
  }
  size_t max_untimed_units() const {
    return options_.work.units_per_check / 4;
  }
  template <class Run, class Then>
  void run_into(operation_result& out, execution_context& context, Run run,
                Then on_success);
  template <class Run, class Then>
  operation_result run_atomically(execution_context& context, Run run,
                                  Then on_success);
  template <class Run>
  operation_result run_atomically(execution_context& context, Run run);
  /// Fails the operation if a result of this size is too large.
  void limit_result(database& db, size_t bytes) const;
  /// Fails the operation if it has taken what a blocked client must get.
  void defer_if_overtaking(database& db, const command_list& x) const;
  void call(database& db, command_list& x, size_t index,
            std::string& replies) const;
  operation_result run_operation(operation x, execution_context& context);
  operation_result run_commands(command_list& x, execution_context& context);
  /// Runs `line_`, which is a call of `pipeline_`.
  void call_in_pipeline(database& db, std::string& replies);
  /// Runs `pipeline_`.
  void run_pipeline(execution_context& context, operation_result& out);
  /// For a `page_request` or `range_request`.
  operation_result run_page(const operation& x, execution_context context);
  operation_result run_feed(const feed_request& x, execution_context context);
  /// Returns the encoded reply.
  std::string run_atomic(database& db, command_list& x) const;

  leader_rows& rows_;
  const executor_options& options_;
  uint64_t term_;
  hooks owner_;
  uint64_t batch_end_us_ = 0;
  /// The last reading of the clock, and the `work_meter` units since then.
  uint64_t clock_us_ = 0;
  size_t untimed_units_ = 0;
  /// Those of them that preceded the last call.
  size_t earlier_units_ = 0;
  /// Small operations reuse this memory.
  command_list commands_;
  pipeline_view pipeline_;
  argument_list line_;
  /// What these have decoded, which bounds the memory that they keep.
  size_t decoded_bytes_ = 0;
};

} // namespace covey::core
