// Background removal of expired values and old tombstones.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/range_query.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/slot_watermarks.hpp"

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace covey {

/// Scans the slots that have work due, a little at each tick. Drops expired
/// values, and purges dead records below the slot's watermark
/// (docs/internals/design/purge.md).
class sweeper {
public:
  sweeper(const shard_context& context, shard_transaction& transaction,
          slot_watermarks& watermarks, record_store& records,
          durability_queue& durability)
    : context_(context), transaction_(transaction), watermarks_(watermarks),
      records_(records), durability_(durability) {
    start();
  }
  ~sweeper();
  sweeper(const sweeper&) = delete;
  sweeper& operator=(const sweeper&) = delete;

  /// Plans and sweeps, on an engine whose scans need no reader.
  void tick();
  /// The same in two steps. Chooses the next slots, publishes the backlog, and
  /// returns what `sweep_planned` will read.
  range_query plan();
  void sweep_planned();

  /// Ignores slots that have moved away since their watermarks were proven.
  void raise_watermarks(const watermark_list& proven);
  /// Called after the context's view has replaced `previous`.
  void view_changed(const core::cluster_view& previous);

private:
  struct row_change;
  struct tick_budget;
  struct slot_cursor {
    core::group_slot at;
    std::string last_key;
    /// When the records that were kept will be due.
    slot_watermarks::due_times remaining;

    key_range unread() const;
  };

  void start();
  /// Publishes whether values of an emptied keyspace may remain.
  void set_emptying(bool is_emptying);
  void check_emptying();
  /// Adds the next slot that is due and has records. False if there is none.
  bool plan_slot();
  /// Publishes the backlog, and returns the row limit that follows from it.
  size_t check_backlog();
  void sweep(bool plans_more);
  /// Continues with the first cursor, and removes it at the end of its slot.
  /// False if the store fails.
  bool scan_slot(uint64_t now_ms, tick_budget& budget,
                 std::vector<row_change>& changes);
  /// Decides what to do with the record at the first cursor, which was decoded
  /// from `bytes`.
  void check_record(std::string_view bytes, core::record& record,
                    uint64_t now_ms, std::vector<row_change>& changes);
  /// A watermark above this time is from a proof that begins after now.
  uint64_t next_candidate_us() const;
  /// False if the transaction fails.
  bool commit(const std::vector<row_change>& changes);
  storage::status apply(const row_change& change);
  /// Returns the planned slots to the schedule.
  void abandon_plan();

  const shard_context& context_;
  shard_transaction& transaction_;
  slot_watermarks& watermarks_;
  record_store& records_;
  durability_queue& durability_;
  /// The planned slots. Only the first may have been scanned in part.
  std::deque<slot_cursor> cursors_;
  /// Since when work has been due without a break; 0 when idle.
  uint64_t busy_since_us_ = 0;
  /// How far a watermark lies before the start of its proof.
  uint64_t proof_lag_ms_ = 0;
  bool is_emptying_ = false;
};

} // namespace covey
