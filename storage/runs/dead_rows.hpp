// Finds the rows that newer rows have replaced, and the deletion markers that
// hide nothing.

#pragma once

#include "covey/storage/runs/merged_rows.hpp"
#include "covey/storage/runs/table_view.hpp"

#include <memory>
#include <string_view>
#include <vector>

namespace covey::storage {

/// The keys of the memtables and of the newest runs, read in ascending order.
class newer_keys {
public:
  /// Covers the first `runs` runs of the view, from the key `from` on, and its
  /// memtables unless they are null.
  newer_keys(WT_SESSION* session, std::shared_ptr<const table_view> view,
             size_t runs, std::string_view from);

  /// Keys must ascend from call to call. False after an error.
  bool contains(std::string_view key);

private:
  std::shared_ptr<const table_view> view_;
  merged_rows rows_;
  packed_row row_;
  bool has_row_ = false;
};

/// The keys of the runs from some index on, for which deletion markers must
/// stay.
class older_keys {
public:
  /// Without a session, only the filters are asked, which keeps a few markers
  /// too many.
  older_keys(std::shared_ptr<const run_set> set, size_t first_run,
             WT_SESSION* session = nullptr)
    : set_(std::move(set)), first_run_(first_run), session_(session) {}

  /// True after an error.
  bool may_contain(std::string_view key);

private:
  std::shared_ptr<const run_set> set_;
  size_t first_run_;
  WT_SESSION* session_;
  std::string value_;
};

/// Looks up the sample keys of some segments in the newer runs. Unlike the
/// filters, this never takes a live row for dead, so a segment is not rewritten
/// again and again. Starts after the segment with the id `cursor`, and advances
/// it.
std::vector<core::runs::segment_garbage>
measure_garbage(WT_SESSION* session, const table_view& view, uint64_t& cursor);

} // namespace covey::storage
