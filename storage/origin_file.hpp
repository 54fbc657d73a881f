// The file ORIGIN, by which a node tells its data directory from a copy.

#pragma once

#include "covey/storage/failure.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

inline constexpr const char* origin_file = "ORIGIN";

/// What a file system says of a file, and no copying tool can preserve. It has
/// no device number, because that can change at every mount.
struct file_identity {
  uint64_t inode = 0;
  /// Distinguishes the files that have had one inode number. 0: not known.
  uint64_t generation = 0;
  /// The birth time in nanoseconds since 1970. 0: not known.
  uint64_t born_ns = 0;
};

/// Compares only what is known of both.
bool is_same_file(const file_identity& x, const file_identity& y);

/// DO NOT REORDER: these numbers are stored.
enum class directory_kind : uint8_t {
  /// Not a copy, as far as the file system tells, or an accepted one.
  original = 0,
  /// A copy that was taken after a clean stop, or of which that is not known.
  copy_of_stopped = 1,
  /// A copy that was taken while its node ran, or after a crash.
  copy_of_running = 2,
};

/// What a process records of itself and of its data directory.
struct origin {
  directory_kind kind = directory_kind::original;
  /// The boot generation of the process.
  uint64_t run = 0;
  /// The process has stopped cleanly, and acknowledges nothing more.
  bool has_stopped = false;
  /// Of a copy: the commits that it had when it was recognized. Later commits
  /// must not make up for those that the copy lacks.
  std::optional<uint64_t> commits;
};

/// The content of the file (docs/internals/format/origin.md).
struct origin_record {
  origin content;
  file_identity own_file;
  file_identity marker_file;
};

std::string encode_origin(const origin_record& x);
/// Nothing if `bytes` is not exactly one record.
std::optional<origin_record> decode_origin(std::string_view bytes);

/// Finds out whether `directory` is a copy, and changes nothing. Call it before
/// the store is opened or rewritten. The result has the boot generation of the
/// last process, and `commits` only if that process knew of the copy.
///
/// A directory without the file counts as an original, and one whose file
/// cannot be read counts as a copy.
origin examine_origin(const std::string& directory);

/// Replaces the file, and so gives it a new identity: an older ORIGIN that is
/// later written over this one does not match. `x.run` must be on disk in
/// MARKERS. The file is on disk when this returns true.
bool write_origin(const std::string& directory, const origin& x,
                  failure& error);

} // namespace covey::storage
