// Everything that the leader of a partition does for splits and merges.

#pragma once

#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/splits/load_sampler.hpp"
#include "covey/core/linearizable/splits/merge_source.hpp"
#include "covey/core/linearizable/splits/merge_target.hpp"
#include "covey/core/linearizable/splits/range_trimmer.hpp"
#include "covey/core/linearizable/splits/size_survey.hpp"
#include "covey/core/linearizable/splits/split_source.hpp"

namespace covey::core {

struct split_options {
  /// Monotonic time.
  std::function<uint64_t()> now_us;
  /// Of the rows that a copy scans at a time.
  size_t page_bytes = 0;
  uint64_t merge_idle_ms = 0;
  raft::planted_bug planted = raft::planted_bug::none;
};

/// The executor's one view of ranges, copies and advice. It lasts for one term.
class partition_splits {
public:
  /// `rows` and `retries` outlive this object.
  partition_splits(leader_rows& rows, retry_memory& retries,
                   const split_options& options, uint64_t term);
  partition_splits(const partition_splits&) = delete;
  partition_splits& operator=(const partition_splits&) = delete;

  /// Applies the context's split settings, and sets its slots. It must be
  /// called before each batch and each round of chores.
  void follow(execution_context& context);
  /// Not `ok`: the item must be sent again without having run.
  operation_status refusal(const batch& x, const batch_item& item,
                           const execution_context& context) const;
  operation_result run_export(const export_request& x,
                              execution_context& context);
  operation_result run_import(const import_request& x,
                              execution_context& context);

  /// Called after each command while splits are automatic.
  void note_command() {
    load_.note_command(rows_.notes().key_buffer);
  }
  /// As in `load_sampler`.
  void note_elsewhere(std::string& head, uint64_t commands) {
    load_.note_elsewhere(head, commands);
    merge_source_.note_load(load_.note_item(0), 0);
  }
  /// Called after one or more items of a batch: after each one while splits are
  /// automatic.
  void note_item(uint64_t elapsed_us);
  /// Called before the rows are sealed as an entry.
  void close_entry() {
    size_.note_written(rows_.open_bytes());
  }

  /// False while neither expiry nor garbage collection may change rows.
  bool may_sweep() const {
    return range_.may_sweep();
  }
  /// Some rows belong to keys that a split has given to another partition.
  bool has_foreign_rows() const {
    return range_.state().must_trim;
  }
  bool has_chores(const split_settings& settings) const;
  /// Trims and measures about `budget` rows each, and returns how many.
  size_t do_chores(const execution_context& context, size_t budget);
  split_report report() const;
  std::string next_copied_row() const {
    return source_.next_row();
  }

private:
  leader_rows& rows_;
  retry_memory& retries_;
  std::function<uint64_t()> now_us_;
  raft::planted_bug planted_;
  owned_range range_;
  range_trimmer trimmer_;
  split_source source_;
  size_survey size_;
  load_sampler load_;
  merge_source merge_source_;
  merge_target merge_target_;
};

} // namespace covey::core
