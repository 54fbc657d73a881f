// The file system through which WiredTiger reads and writes a store.

#pragma once

#include "covey/storage/written_blocks.hpp"

#include <wiredtiger.h>

#include <functional>
#include <string>

namespace covey::storage {

/// Makes the same system calls and reports the same errors as WiredTiger's own
/// file system, with three additions:
///
/// - WiredTiger panics at a wrong checksum, but passes on an error of its file
///   system. The blocks of the partitions' segments are therefore checked here
///   first, and a read of a bad one returns `bad_block_error`.
/// - Writes to B-tree files are noted in `written`.
/// - Recovery truncates the log where a power loss has left a gap. If the gap
///   is at the start of a file, WiredTiger would make that file too short for
///   itself to open. A log file therefore always keeps its first two records.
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
};

} // namespace covey::storage
