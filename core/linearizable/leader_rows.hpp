// The rows of a partition as its leader sees them.

#pragma once

#include "covey/core/linearizable/applied_view.hpp"
#include "covey/core/linearizable/eviction/recent_writes.hpp"
#include "covey/core/linearizable/feed/feed_log.hpp"
#include "covey/core/linearizable/snapshot_pins.hpp"
#include "covey/core/raft/log.hpp"

#include <deque>
#include <vector>

namespace covey::core {

/// The stored rows, overlaid with the effects that are not applied yet. It
/// lasts for one term: the effects of a lost entry are never proposed again.
class leader_rows {
public:
  /// `stored` has every earlier entry applied, and outlives this object.
  /// `now_ms` is monotonic.
  leader_rows(row_reader& stored, uint64_t now_ms,
              raft::planted_bug planted = raft::planted_bug::none);
  leader_rows(const leader_rows&) = delete;
  leader_rows& operator=(const leader_rows&) = delete;

  /// Runs `f(database&)`, and keeps its changes unless the database has failed.
  template <class F>
  void atomically(const execution_context& context, F f) {
    database db{plain_reads.rows_of_operations(), totals_, context, notes_};
    if (damaged_)
      db.fail_damaged();
    f(db);
    finish(db);
  }
  /// For bookkeeping rows, which no limit applies to.
  row_reader& reader() {
    return overlay_;
  }
  row_reader& stored() {
    return overlay_.below();
  }
  void put(std::string_view key, std::optional<std::string> value);
  /// Puts `prefix` on the garbage list.
  void add_garbage(std::string_view prefix);
  /// Is told of each change before it is made. It may read rows.
  using change_observer = std::function<void(
    std::string_view key, const std::optional<std::string>& value)>;
  void set_observer(change_observer x) {
    observer_ = std::move(x);
  }

  const partition_totals& totals() const {
    return totals_;
  }
  /// Not during `atomically`.
  void set_totals(const partition_totals& x) {
    if (x.generation != totals_.generation)
      plain_reads.block();
    if (notes_.size != nullptr)
      fresh.end_operation(totals_.counter);
    totals_ = x;
    totals_changed_ = true;
  }
  /// All operations fail once a bookkeeping row is damaged.
  bool is_damaged() const {
    return damaged_;
  }
  void note_damage() {
    damaged_ = true;
  }

  leader_notes& notes() {
    return notes_;
  }
  /// The prefixes that operations have put on the garbage list, for the sweeper
  /// to take. Beyond a limit they set `leader_notes::has_garbage` instead.
  std::deque<std::string>& new_garbage() {
    return new_garbage_;
  }
  snapshot_pins& pins() {
    return pins_;
  }
  const snapshot_pins& pins() const {
    return pins_;
  }
  feed_log& feed() {
    return feed_;
  }
  const feed_log& feed() const {
    return feed_;
  }
  /// The recorded changes of the operations that were kept.
  change_list& kept_changes() {
    return kept_changes_;
  }
  /// Of the changes since the last entry.
  size_t open_bytes() const {
    return open_bytes_;
  }
  size_t open_rows() const {
    return open_.size();
  }
  /// If those changes fill two pieces or more, encodes them as pieces. Later
  /// changes go into the entry that follows the pieces.
  std::vector<raft::entry> cut_pieces(size_t piece_bytes);
  /// Turns the changes since the last entry or piece into the effects of entry
  /// `index`, with the last value of each row. Empty if there are none.
  /// The pieces that were cut since the last call are the entries before it.
  std::string seal(uint64_t index);
  /// The stored rows now have the entries up to `index`.
  void applied(uint64_t index);

  /// While it is open, operations see only the applied rows.
  applied_view plain_reads;
  /// Is kept up to date only while the keyspace evicts keys.
  recent_writes fresh;

private:
  using row = row_layer::change_map::iterator;

  struct sealed_entry {
    /// UINT64_MAX for a piece until the next `seal`, and too high afterwards if
    /// fragments follow it.
    uint64_t index = 0;
    /// Marks the rows that no later entry has changed.
    uint64_t number = 0;
    std::vector<row> rows;
  };

  /// Returns the effects of `rows`, which stay in the overlay until `index` is
  /// applied.
  std::string seal_rows(std::vector<row> rows, uint64_t index);
  void finish(database& db);
  void keep(database& db);
  /// The open entry may grow to `limit` bytes.
  void preserve_for_pins(database& db, size_t limit);
  void before_change(std::string_view key,
                     const std::optional<std::string>& value);
  void mark_open(row x);
  void note_garbage(std::string_view prefix);

  row_layer overlay_;
  partition_totals totals_;
  bool totals_changed_ = false;
  bool damaged_ = false;
  change_observer observer_;
  leader_notes notes_;
  snapshot_pins pins_;
  feed_log feed_;
  change_list kept_changes_;
  std::deque<std::string> new_garbage_;
  std::vector<row> open_;
  size_t open_bytes_ = 0;
  /// The entries that are not applied yet.
  std::deque<sealed_entry> sealed_;
  uint64_t last_number_ = 0;
};

/// The result of an operation whose changes are discarded if it has failed.
/// `was_readable`: no read of `stored` had failed before it began.
std::pair<operation_status, std::string_view>
take_failure(database& db, row_reader& stored, bool was_readable);

} // namespace covey::core
