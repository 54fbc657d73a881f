// The files of a backup that hold keys and their records
// (docs/internals/format/backup.md).

#pragma once

#include "covey/client/backup/object_store.hpp"
#include "covey/core/cluster/ring/key_span.hpp"

#include <future>
#include <optional>
#include <tuple>

namespace covey::client {

/// The pieces of a patch are the parts from this number on.
inline constexpr uint32_t first_patch_part = 1U << 31;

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
    return part <= 1 || part == first_patch_part;
  }
  bool is_patch() const {
    return part >= first_patch_part;
  }
};

/// In the order of scans.
inline bool comes_before(const backup_row& x, const backup_row& y) {
  return std::tie(x.slot, x.key, x.part) < std::tie(y.slot, y.key, y.part);
}

/// A *place* is a slot and a key as one string, which sorts as scans do.
std::string place_of(uint32_t slot, std::string_view key = {});
/// The inverse of `place_of`. The row has no record.
backup_row row_at(std::string_view place);

/// What a manifest says about one file.
struct backup_part {
  std::string file;
  uint64_t rows = 0;
  uint64_t bytes = 0;
  /// Contains the places of all rows.
  core::key_span places{};
  /// Of the checksums of the blocks; 0 before format 4.
  uint64_t checksum = 0;
  /// Empty unless the file is encrypted.
  std::string key{};
};

/// Each has the abilities of those before it.
enum class row_format : uint8_t {
  /// Only old backups have it. It is not written.
  plain,
  with_parts,
  /// It can also hold patches.
  compressed,
};

/// Writes a new file. Failures throw `tool_error`.
class row_writer {
public:
  /// `part` has the name and the key.
  row_writer(object_store& store, const std::string& folder, backup_part part,
             row_format format);

  void add(const backup_row& row);
  /// Returns once the file is durable.
  backup_part finish();
  uint64_t bytes() const {
    return part_.bytes;
  }

private:
  void write_block();
  void write(std::string_view bytes);

  object_store& store_;
  std::string name_;
  backup_part part_;
  file_ptr file_;
  row_format format_;
  std::string block_;
};

/// Reads such a file from its start. It throws only if the store is
/// unavailable.
class row_reader {
public:
  /// Each request to the store reads at least `read_ahead` bytes, and the next
  /// one runs while those are decoded. With
  /// `skips_damage`, a damaged block is left out, and counted.
  row_reader(object_store& store, const std::string& folder, backup_part part,
             size_t read_ahead, bool skips_damage);

  /// False at the end, and at damage that cannot be skipped.
  bool next(backup_row& row);
  /// Once `next` has returned false: what is wrong with the file, if anything.
  std::string problem() const;
  uint64_t damaged_blocks() const {
    return damaged_;
  }

private:
  /// Shorter at the end of the file. Valid until the next call.
  std::string_view take(size_t bytes);
  void fill_buffer(size_t bytes);
  void read_format();
  bool read_block();
  void fail(const std::string& what);

  object_store& store_;
  std::string name_;
  backup_part expected_;
  size_t read_ahead_;
  bool skips_damage_;
  /// The rows, bytes and checksum so far.
  backup_part seen_;
  std::string buffer_;
  size_t taken_ = 0;
  /// The bytes that follow the buffer, if they have been requested.
  std::future<std::string> ahead_;
  bool has_last_byte_ = false;
  std::string block_;
  size_t at_ = 0;
  /// Unknown until the first row is read.
  std::optional<row_format> format_;
  backup_row last_;
  uint64_t damaged_ = 0;
  std::string why_;
};

} // namespace covey::client
