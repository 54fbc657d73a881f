// Turns a block of a segment that WiredTiger rejects into an error of one read.

#pragma once

#include <wiredtiger.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace covey::storage {

/// Observes this thread's reads of one segment, for the length of a scope.
///
/// A stale or misplaced block is valid by its own checksum. Only WiredTiger
/// knows the checksum in the block's parent, and it panics at a mismatch unless
/// the session has the flag with which it salvages files. The API cannot set
/// that flag, so the watch sets it in the session's memory, and only while the
/// last block that was read belongs to a segment.
class block_watch {
public:
  using reporter = std::function<void(int code, const std::string& text)>;

  /// Finds the flags in a session's memory, by switching a public option on and
  /// off. False if the library is not the known one; a mismatch then panics.
  static bool prepare(WT_CONNECTION* connection);

  /// `uri` must outlive the watch. A block above `max_block_bytes` is not read,
  /// and counts as bad.
  explicit block_watch(const std::string& uri,
                       size_t max_block_bytes = SIZE_MAX);
  ~block_watch();
  block_watch(const block_watch&) = delete;
  block_watch& operator=(const block_watch&) = delete;

  /// The file system calls this before it reads a block of a segment. False if
  /// it must return `bad_block_error` instead.
  static bool admit_read(WT_SESSION* session, uint64_t offset, size_t size,
                         const reporter& report);
  /// The file system calls this before it reads any other file.
  static void note_other_read();

  /// This thread's watch, if the last block that it read is a segment's.
  static const block_watch* reading();
  /// Replaces WiredTiger's code for a rejected block with `bad_block_error`.
  static int translate(int code);

  std::string file_name() const;
  /// Of the last block that was read or refused.
  uint64_t offset() const {
    return offset_;
  }
  /// Logs that this block is damaged.
  void report_damage() const;

private:
  void restore_panic();

  const std::string& uri_;
  size_t max_block_bytes_;
  block_watch* outer_;
  /// Null unless the last block that was read is a segment's.
  WT_SESSION* session_ = nullptr;
  const reporter* report_ = nullptr;
  uint64_t offset_ = 0;
};

} // namespace covey::storage
