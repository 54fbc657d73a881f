// Reads memtables and runs as one sorted sequence.

#pragma once

#include "covey/storage/runs/run_table.hpp"

#include <memory>
#include <string>
#include <vector>

namespace covey::storage {

/// Gives the newest row or deletion marker of each key in a range. Sources are
/// added newest first and must outlive this object. No cursor stays positioned
/// between calls.
class merged_rows {
public:
  class source;

  enum class order : uint8_t { ascending, descending };

  /// An empty `to` means no upper bound, and needs an ascending order.
  merged_rows(WT_SESSION* session, std::string_view from, std::string_view to,
              order direction = order::ascending);
  ~merged_rows();

  /// Runs that are added later skip their damaged ranges. Otherwise the
  /// sequence fails when it reaches one that is not repaired.
  void skip_damage() {
    skips_damage_ = true;
  }

  /// Adds its current view, and keeps that alive. Call it at most once.
  void add(const run_table& table);
  /// Adds its memtables and all its runs.
  void add(const table_view& view);
  void add(const memtable& rows);
  void add(const run_set& set, const core::runs::run_info& run);

  /// `out` is valid until the next call. False at the end or after an error.
  bool next(packed_row& out);
  /// WiredTiger's error code.
  int error() const {
    return error_;
  }
  /// Of all rows passed so far, including hidden ones.
  uint64_t bytes_read() const {
    return bytes_read_;
  }

private:
  struct input {
    std::unique_ptr<source> rows;
    packed_row row;
    bool consumed = true;
    /// Not 0: `row` only has the key at which a damaged range begins.
    int damage = 0;
  };

  bool precedes(std::string_view x, std::string_view y) const {
    return is_descending_ ? y < x : x < y;
  }
  /// Finds the next key among all inputs.
  bool select(packed_row& out);

  WT_SESSION* session_;
  std::string from_;
  std::string to_;
  bool is_descending_;
  bool skips_damage_ = false;
  uint64_t damage_number_ = segment_damage::latest_number();
  std::shared_ptr<const table_view> view_;
  std::vector<input> inputs_;
  /// Not null: this input alone has the keys before `rival_`, which is a key of
  /// another input, or `to_`. An empty one means no bound.
  input* leader_ = nullptr;
  std::string_view rival_;
  int error_ = 0;
  uint64_t bytes_read_ = 0;
};

using row_visitor = std::function<bool(std::string_view, std::string_view)>;

/// As `session::scan`.
status scan_table(WT_SESSION* session, const run_table& table,
                  std::string_view from, std::string_view to, bool skips_damage,
                  const row_visitor& visit);

} // namespace covey::storage
