// Bulk-loads one file of a sorted run.

#pragma once

#include "covey/core/runs/key_digest.hpp"
#include "covey/core/runs/manifest.hpp"
#include "covey/core/runs/segment_summary.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"
#include "covey/storage/wiredtiger/file_creator.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <optional>
#include <string>

namespace covey::storage {

/// The file is created with the first row. The caller removes it if it is not
/// finished. Functions return WiredTiger's error code.
class segment_writer {
public:
  segment_writer(file_creator& files, WT_SESSION* session,
                 const wiredtiger_options& options, table_id table,
                 uint64_t id);
  ~segment_writer();
  segment_writer(const segment_writer&) = delete;
  segment_writer& operator=(const segment_writer&) = delete;

  /// Keys must ascend.
  int add(const core::runs::packed_row& row);
  /// Syncs the file. `out` stays empty if there were no rows.
  int finish(std::optional<core::runs::segment_info>& out);

  /// Of the rows added so far.
  uint64_t bytes() const {
    return info_.bytes;
  }

private:
  int create();
  bool ends_block_before(size_t row_size) const;
  int write_block();

  file_creator& files_;
  WT_SESSION* session_;
  const wiredtiger_options& options_;
  std::string uri_;
  std::optional<wiredtiger_cursor> cursor_;
  /// A second descriptor of the file, to start its write-back.
  int file_ = -1;
  size_t unwritten_ = 0;
  std::string block_key_;
  std::string block_;
  size_t last_row_size_ = 0;
  uint64_t rows_ = 0;
  core::runs::segment_info info_;
  core::runs::segment_summary::builder summary_;
  core::runs::key_digest keys_;
};

} // namespace covey::storage
