// The settings of a store on WiredTiger.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/failure.hpp"

#include <functional>
#include <memory>
#include <string>

namespace covey::storage {

class failure_log;

enum class compression : uint8_t { none, snappy, zlib };

/// Left in the directory by a process that found a damaged page, or a file that
/// keeps failing; says where.
inline constexpr const char* damage_file = "DAMAGED";

struct wiredtiger_options {
  std::string directory;
  uint32_t shards = 1;
  /// The event loops that write. The number of compaction threads follows it.
  uint32_t workers = 1;
  /// Includes the memtables.
  uint64_t cache_mb = 256;
  /// Per shard. Zero derives it from `cache_mb`.
  uint64_t memtable_kb = 0;
  /// False leaves the files as they are: no flushes or merges. For
  /// reading only, because the memtables would fill up.
  bool compacts = true;
  /// False neither writes nor heeds `damage_file`, for checks of the store.
  bool remembers_damage = true;
  /// Is told of every error of a file, whichever thread meets it. May be null.
  std::shared_ptr<failure_log> failures;
  compression compressor = compression::none;
  /// Page size of leaves; `compression` needs 8 or more to gain anything.
  uint32_t leaf_page_kb = 8;
  uint64_t checkpoint_log_mb = 128;
  uint32_t checkpoint_interval_s = 30;
  /// Small, because zero-filling the next file delays log syncs.
  uint64_t log_file_mb = 8;
  /// Writes are refused when less than this is free on the file system.
  uint64_t min_free_mb = 512;
  /// False makes `flush` write the log without fsync, except once a second:
  /// what it covers survives the death of the process, but the death of the
  /// machine costs up to the last second.
  bool fsync = true;
  /// All stored data is read within this time. 0: never.
  uint64_t scrub_interval_s = 0;
  /// Deleted data leaves the files within this time, if the owner follows
  /// `erasure_progress::is_due`. 0: an erasure is never due.
  uint64_t erase_interval_s = 0;
  /// Called once while the store is opened, before any file of sorted runs is
  /// merged or removed. It may read the system table. A failure is returned by
  /// `open_wiredtiger`.
  std::function<failure(engine&)> verify;
  /// What the engine has to say: one line, true if an operator must look.
  /// Called from any thread; the line must be out when it returns, for the
  /// process may end right after. Lines go to stderr if it is not set.
  std::function<void(const std::string& line, bool alarm)> log;
};

} // namespace covey::storage
