// The files of a backup that hold keys and their records
// (docs/internals/format/backup.md).

#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

namespace covey::client {

/// A key of a keyspace and what a scan has told of it.
struct backup_row {
  uint32_t slot = 0;
  std::string key;
  /// Empty: the key has gone since the backup before.
  std::string record;
  /// 0: the record has the whole value. The parts of a large collection count
  /// from 1, and the last one has no elements.
  uint32_t part = 0;

  bool begins_key() const {
    return part <= 1;
  }
};

/// In the order of scans.
inline bool comes_before(const backup_row& x, const backup_row& y) {
  return std::tie(x.slot, x.key, x.part) < std::tie(y.slot, y.key, y.part);
}

struct close_file {
  void operator()(std::FILE* file) const {
    std::fclose(file);
  }
};
using file_ptr = std::unique_ptr<std::FILE, close_file>;

/// Writes a new file. After a failure, which `why` tells, it does nothing.
class row_writer {
public:
  /// Only a file `with_parts`, which has format 2, can hold parts.
  row_writer(const std::string& path, bool with_parts);

  void add(const backup_row& row);
  /// Returns once all is on disk; false if it is not.
  bool finish();

  uint64_t rows() const {
    return rows_;
  }
  uint64_t bytes() const {
    return bytes_;
  }
  /// Empty: all is well so far.
  const std::string& why() const {
    return why_;
  }

private:
  void write_block();
  void write(std::string_view bytes);
  void fail();

  std::string path_;
  file_ptr file_;
  bool with_parts_;
  std::string block_;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
  std::string why_;
};

/// Reads such a file from end to end.
class row_reader {
public:
  /// `skips_damage`: a damaged block is left out, and counted.
  explicit row_reader(const std::string& path, bool skips_damage = false);

  /// False at the end, and at what is damaged or cannot be read: then `why`
  /// tells.
  bool next(backup_row& row);
  uint64_t damaged_blocks() const {
    return damaged_;
  }

  uint64_t rows() const {
    return rows_;
  }
  uint64_t bytes() const {
    return bytes_;
  }
  const std::string& why() const {
    return why_;
  }

private:
  bool read_block();
  void fail(const std::string& what);

  std::string path_;
  file_ptr file_;
  std::string block_;
  size_t at_ = 0;
  bool with_parts_ = false;
  backup_row last_;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
  bool skips_damage_;
  uint64_t damaged_ = 0;
  std::string why_;
};

} // namespace covey::client
