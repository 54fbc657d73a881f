// Makes WiredTiger's log a prefix of what was written, before a recovery.

#pragma once

#include <cstdint>
#include <string>

namespace covey::storage {

/// A file of WiredTiger's log begins with a header and a record that tells
/// where the previous file ends. Recovery fails if it cannot read both.
inline constexpr int64_t min_log_file_bytes = 256;

/// A power cut can keep a log file and lose the end of the previous one.
/// WiredTiger stops at that gap when it recovers the tables, but not when it
/// recovers their metadata, so it could use a checkpoint from beyond the gap.
///
/// This empties the log files after the first such gap since the last
/// checkpoint, and syncs the log, so that a recovery uses nothing that a power
/// cut could still remove. Nothing after a gap has been acknowledged. The
/// caller must hold WiredTiger's lock of the directory.
///
/// Returns an errno value, and then sets `failed_path`. Missing and corrupt
/// files are left for WiredTiger to report.
int end_log_at_gap(const std::string& directory, std::string& failed_path);

} // namespace covey::storage
