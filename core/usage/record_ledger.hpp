// What one shard stores of each keyspace (docs/internals/design/usage.md).

#pragma once

#include "covey/core/usage/record_tally.hpp"

namespace covey::core {

/// Follows every change of a record. A scan finds the first count, and later
/// corrects it. Changes may come between any two rows of a scan.
class record_ledger {
public:
  /// By keyspace.
  using tally_map = std::map<uint32_t, record_tally>;

  struct change {
    uint32_t keyspace = 0;
    /// As in `record_tally`.
    size_t slot = 0;
    /// Whether the record's row is before `cursor`.
    bool is_scanned = false;
    record_usage before{};
    record_usage after{};
  };

  /// Takes these counts instead of scanning.
  void restore(tally_map counts);
  /// Empty unless a scan has ended, or `restore` was called.
  const tally_map& counts() const {
    return counts_;
  }
  bool has_counts() const {
    return has_counts_;
  }
  /// The counts are missing, or known to be wrong.
  bool needs_scan() const {
    return needs_scan_;
  }
  /// Records have changed without `apply`.
  void invalidate() {
    needs_scan_ = true;
    scanned_.clear();
    cursor_.clear();
  }

  /// As of the last `set_emptied`. Every `record_usage` must be based on it.
  uint64_t emptied_us(uint32_t keyspace) const;
  void set_emptied(uint32_t keyspace, uint64_t emptied_us);
  void apply(const change& x);

  /// The first row that the scan has not read. Empty between two scans.
  const std::string& cursor() const {
    return cursor_;
  }
  /// Adds the next row of the scan, which is `x.after`.
  void add_scanned(std::string_view row, const change& x);
  void end_scan();

  /// As `record_tally::count`. Without counts, it covers the rows before
  /// `cursor`. `now_s` counts from 1970.
  data_count count(uint32_t keyspace, const std::vector<uint8_t>& is_wanted,
                   uint64_t now_s);

private:
  tally_map counts_;
  tally_map scanned_;
  std::string cursor_;
  std::map<uint32_t, uint64_t> emptied_us_;
  bool has_counts_ = false;
  bool needs_scan_ = true;
};

} // namespace covey::core
