// One step of background work on the tables of the partitions.

#pragma once

#include "covey/storage/partitions/row_buffer.hpp"

#include <atomic>
#include <map>
#include <optional>
#include <vector>

namespace covey::storage {

/// Keeps the steps of a closed store from writing behind its successor.
class upkeep_fence {
public:
  /// Waits for the step that is running. Later steps do nothing.
  void close();

private:
  friend struct upkeep_step;

  std::mutex running_;
  std::atomic<bool> is_closed_{false};
};

struct key_range {
  table_id table = 0;
  std::string from;
  std::string to;
};

/// Makes a range of `partition_rows_table` correct without its damaged blocks.
struct row_patch {
  /// No value means a delete.
  std::map<std::string, std::optional<std::string>> rows;
  damaged_range range;
};

struct drop_progress {
  /// The ranges are gone from the table up to this key.
  std::string cursor;
  /// The table's runs have all its rows in these ranges.
  bool has_flushed = false;
};

/// Writes the next rows of a memtable to the table, and deletes the next rows
/// of some ranges. Any thread may run it.
struct upkeep_step {
  using row_list = std::vector<std::pair<std::string, std::string>>;

  /// Written first. Null once that is done.
  std::shared_ptr<const row_patch> patch;
  /// Null once all its rows are written.
  std::shared_ptr<const memtable> rows;
  /// The first row that is not written yet.
  std::string cursor;
  /// The memtable's dropped ranges go first.
  drop_progress drops;
  /// With at least this many bytes, the memtable becomes a sorted run at once.
  /// A smaller one is cheaper to log than to keep in files of its own.
  uint64_t min_unlogged_bytes = 512 << 10;
  /// Rows for which it is false are skipped.
  std::function<bool(std::string_view key)> is_wanted;
  std::shared_ptr<shared_row_cache> cache;
  /// May be empty. Is given the rows before they are written, or a range before
  /// it is dropped, and returns further rows for the same table.
  std::function<row_list(session&, const std::vector<packed_row>&,
                         const dropped_range*)>
    account;
  /// Deleted in order. `run` leaves the ranges that remain. A damaged range
  /// waits for its repair.
  std::vector<key_range> doomed;
  /// For the writes, and again for the deletes.
  size_t max_rows = 0;
  status outcome = status::ok;
  /// Compaction lags, so the next step should not follow at once.
  bool should_pause = false;

  /// After a failure, the step can be repeated.
  void run(session& tables, upkeep_fence& fence);
};

} // namespace covey::storage
