// The applied effects of a host's replicas, on their way to the table.

#pragma once

#include "covey/actors/linearizable/ledger_upkeep.hpp"
#include "covey/actors/linearizable/row_patcher.hpp"
#include "covey/core/flow/write_pacer.hpp"
#include "covey/core/linearizable/write_out_ledger.hpp"
#include "covey/storage/partitions/upkeep_step.hpp"

#include <utility>

namespace covey {

struct applied_rows_options {
  /// A host has two memtables while one is written out.
  uint64_t memtable_bytes = 16 << 20;
  size_t cache_bytes = 16 << 20;
  /// A memtable that is not full is written out at this age.
  uint64_t max_age_us = 5'000'000;
  size_t step_rows = 2000;
  /// As in `ledger_upkeep`.
  std::optional<uint64_t> count_pace{};
  /// Not null: it replaces `cache_bytes`, and a memtable can borrow from it.
  std::shared_ptr<storage::row_memory> node{};
};

/// Decides when to write a memtable out, and which rows to delete, in steps.
class applied_rows {
public:
  explicit applied_rows(const applied_rows_options& options);

  core::write_out_ledger& ledger() {
    return ledger_;
  }
  ledger_upkeep& usage() {
    return usage_;
  }
  row_patcher& patcher() {
    return patcher_;
  }
  /// Skips the rows from `end` on, unless `end` is empty. False if malformed.
  bool apply(uint32_t space, std::string_view effects, std::string_view end);
  /// Shows what was applied to later views.
  void commit() {
    buffer_.commit();
  }
  storage::row_view view() const {
    return buffer_.view();
  }
  /// While the result exists, no write-out begins, so views stay exact.
  std::shared_ptr<const void> hold_write_out() const {
    return holds_;
  }
  /// No further hold may be taken then.
  bool awaits_write_out() const {
    return is_due_ && !buffer_.frozen();
  }
  /// False while writes must wait for the write-out.
  bool may_write(uint64_t now_us);
  /// A piece of a large operation must not slow down other writes. It does not
  /// wait for disk space, because the partition's reads wait for the piece.
  bool has_room_for_piece() const {
    return buffer_.has_spare_room() || lacks_disk_space_;
  }
  /// Returns whether a piece has room. If not, a write-out becomes due.
  bool request_room_for_piece() {
    is_due_ = is_due_ || !has_room_for_piece();
    return has_room_for_piece();
  }
  /// The table has everything that was applied.
  bool is_written_out() const {
    return !ledger_.has_news() && !buffer_.frozen();
  }
  /// Entries that the ledger counts as trimmed are still stored.
  bool is_trimming() const {
    return !trimmed_.empty() || deleting_ == &trimmed_;
  }
  /// Rows or entries of a discarded space are still stored.
  bool has_garbage() const {
    return !garbage_.empty() || deleting_ == &garbage_
           || !garbage_marks_.empty();
  }
  /// Both memtables are full.
  bool is_stopped() const {
    return buffer_.pace().stopped;
  }

  /// The rows and entries of the space will be deleted.
  void discard(uint32_t space);
  /// Allows one more step that deletes rows. `is_urgent`: write out at once.
  /// `has_quota`: write out soon, because only rows in the table count.
  void tick(uint64_t now_us, bool is_urgent, bool has_quota = false);
  /// Whether `tick` was called since the last call.
  bool take_tick() {
    return std::exchange(has_ticked_, false);
  }
  /// Null if there is nothing to do, or the last step has not finished.
  std::shared_ptr<storage::upkeep_step> next_step();
  /// Takes that step back; one that failed is repeated after a tick. Returns
  /// the spaces that it has completed a write-out of.
  std::vector<uint32_t> finish(storage::upkeep_step& step);

private:
  /// The rows with this prefix, or those of them before a `bound` that is not
  /// empty.
  void drop(uint32_t space, const std::string& prefix, std::string_view bound);

  applied_rows_options options_;
  storage::row_buffer buffer_;
  core::write_out_ledger ledger_;
  ledger_upkeep usage_;
  row_patcher patcher_;
  core::write_pacer pacer_;
  uint64_t ticked_us_ = 0;
  std::shared_ptr<const void> holds_ = std::make_shared<char>();
  /// When a tick first found something in the active memtable.
  std::optional<uint64_t> filling_since_us_;
  bool is_due_ = false;
  bool has_step_ = false;
  bool has_ticked_ = false;
  bool awaits_tick_ = false;
  bool may_collect_ = false;
  /// The last step has failed for that reason.
  bool lacks_disk_space_ = false;
  std::string cursor_;
  storage::drop_progress drops_;
  /// Log entries, which are deleted at full speed.
  std::vector<storage::key_range> trimmed_;
  /// Of discarded spaces; deleted at one step per tick.
  std::vector<storage::key_range> garbage_;
  /// Which of the two the running step has taken; null if neither.
  std::vector<storage::key_range>* deleting_ = nullptr;
  /// These join `garbage_` once the running write-out is durable.
  std::vector<storage::key_range> garbage_marks_;
  std::string key_;
};

} // namespace covey
