// Creates WiredTiger files with the IDs of dropped ones
// (docs/internals/design/storage.md#file-ids).

#pragma once

#include "covey/storage/wiredtiger/file_system.hpp"

#include <wiredtiger.h>

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

namespace covey::storage {

/// WiredTiger gives each new file the next higher ID, and every start takes
/// memory in proportion to the highest one. The empty file `ids.wt` therefore
/// holds a fixed highest ID, and this class assigns those below it.
class file_creator {
public:
  /// The ID of `ids.wt`.
  static constexpr uint64_t reserving_id = 32'768;
  /// Each further batch of so many IDs costs a checkpoint.
  static constexpr size_t max_free_ids = 512;

  /// `report` must outlive this object.
  file_creator(std::string directory,
               const wiredtiger_file_system::reporter& report)
    : directory_(std::move(directory)), report_(report) {}

  /// Call it directly after the connection is opened. It adds `ids.wt`, and
  /// gives lower IDs to the files of an aged store. Returns true if the
  /// connection must be opened again before anything is written. A failure only
  /// keeps IDs from being reused.
  bool prepare(WT_SESSION* session);

  /// As `WT_SESSION::create`, for a "file:" URI. Thread-safe.
  /// `allocation_bytes` is added to `config`.
  int create(WT_SESSION* session, const std::string& uri,
             const std::string& config, uint32_t allocation_bytes);
  /// How many files `create` has been asked for. Thread-safe.
  uint64_t created() const {
    return created_.load(std::memory_order_relaxed);
  }

private:
  /// Reads the IDs that no file has.
  int find_free_ids(WT_SESSION* session, std::vector<uint64_t>& out) const;
  int add_reserving_file(WT_SESSION* session) const;
  int renumber_files(WT_SESSION* session) const;
  int write_empty_file(const std::string& uri, uint32_t allocation_bytes) const;

  std::string directory_;
  const wiredtiger_file_system::reporter& report_;
  std::atomic<uint64_t> created_{0};
  std::mutex mutex_;
  /// The metadata of `ids.wt`. Empty: WiredTiger creates the files.
  std::string default_config_;
  /// No file has had these since the last checkpoint began, so no recovery can
  /// apply the log records of an earlier file to a new one.
  std::vector<uint64_t> free_ids_;
  /// The next batch begins after this ID.
  uint64_t batch_end_ = 0;
};

} // namespace covey::storage
