// What one replica of a partition stores (docs/internals/design/usage.md).

#pragma once

#include "covey/core/linearizable/rows/row_layer.hpp"
#include "covey/core/usage/keyspace_usage.hpp"
#include "covey/core/usage/scan_pace.hpp"
#include "covey/core/usage/table_tally.hpp"

namespace covey::core {

/// DO NOT CHANGE: the key of the ledger's row. It follows all replicated rows,
/// so no snapshot has it.
inline constexpr std::string_view partition_ledger_row = "\xff";

/// Describes the rows in the node's table, and is stored in the same
/// transactions. A scan finds the first count, and later corrects it. Changes
/// may come between any two steps of a scan.
class partition_ledger {
public:
  /// Has no count if there is no row, or if the rows were changed without it,
  /// such as by a snapshot or an older release.
  explicit partition_ledger(row_reader& table);

  bool has_count() const {
    return count_.has_value();
  }
  /// False: changes need not be noted.
  bool is_active() const {
    return count_ || scanned_;
  }
  /// Call it before `table` gets this change. No value means a delete.
  void note(row_reader& table, std::string_view key,
            std::optional<std::string_view> value);
  /// Call it before `table` loses all rows of this range, which no longer count
  /// even if they stay for now. A large generation ends the count instead.
  void note_drop(row_reader& table, std::string_view from, std::string_view to);
  /// Does about `budget` units of work.
  scan_step scan(row_reader& table, uint64_t budget);
  /// The value of the ledger's row.
  std::string encode() const;

  /// Requires a count. Leaves out the keys that a split or FLUSHDB has removed,
  /// although their rows may await deletion. `shares_elements`: after
  /// a split, the other side also has the elements of all collections.
  partition_size size(uint32_t partition, bool shares_elements) const;

private:
  struct tally {
    int64_t heads = 0;
    /// Of heads and expiry rows.
    int64_t key_bytes = 0;
    int64_t element_bytes = 0;
    table_tally tables{};

    void add(std::string_view key, std::string_view value, int64_t sign);
  };

  bool is_dropped(std::string_view key) const {
    return key < dropped_to_ && dropped_from_ <= key;
  }

  /// The table's `row_key::totals`, which every write of a key changes.
  std::string totals_;
  std::optional<tally> count_;
  /// Of the rows before `cursor_`, during a scan.
  std::optional<tally> scanned_;
  std::string cursor_;
  /// The range of the last `note_drop`.
  std::string dropped_from_;
  std::string dropped_to_;
};

} // namespace covey::core
