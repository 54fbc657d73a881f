// The file system through which WiredTiger reads and writes a store.

#pragma once

#include "covey/storage/wiredtiger/written_blocks.hpp"

#include <wiredtiger.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

namespace covey::storage {

/// Makes the same system calls and reports the same errors as WiredTiger's own
/// file system, with three additions:
///
/// - WiredTiger panics at a wrong checksum, but passes on an error of its file
///   system. The blocks of segments are therefore checked here first, and a
///   read of a bad one returns `bad_block_error`. See also `block_watch`.
/// - Writes to B-tree files are noted in `written`.
/// - It closes four gaps in WiredTiger's protection against power loss, which
///   docs/internals/design/storage.md describes.
class wiredtiger_file_system : public WT_FILE_SYSTEM {
public:
  /// Takes an errno value or a code of WiredTiger, and one line of text. It is
  /// called from any thread.
  using reporter = std::function<void(int code, const std::string& text)>;

  /// An item of the `extensions` of `wiredtiger_open`.
  static constexpr const char* extension
    = "local={entry=covey_set_file_system,early_load=true}";

  explicit wiredtiger_file_system(reporter on_error);
  wiredtiger_file_system(const wiredtiger_file_system&) = delete;
  wiredtiger_file_system& operator=(const wiredtiger_file_system&) = delete;

  /// This thread's next `wiredtiger_open` with `extension` uses this object,
  /// which must outlive the connection.
  void offer();

  const reporter report;
  written_blocks written;
  /// Is set when `wiredtiger_open` has succeeded.
  std::atomic<bool> is_log_open{false};
  /// Counts the files that were renamed into the log. An earlier process may
  /// have left one whose name is not synced.
  std::atomic<uint64_t> log_names{1};
  /// The value of `log_names` before the last sync of the directory.
  std::atomic<uint64_t> synced_log_names{0};
};

} // namespace covey::storage
