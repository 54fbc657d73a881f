// Writes the files of a full export in the format DynamoDB JSON.

#pragma once

#include "covey/client/backup/object_store.hpp"

struct z_stream_s;

namespace covey::client {

/// What manifest-summary.json says about the table.
struct export_source {
  std::string table_arn;
  std::string table_id;
  /// The items are not older than this.
  uint64_t time_ms = 0;
};

/// Writes AWSDynamoDB/ID/ as AWS does. The folder gets that name only when it
/// is complete, so no importer can take a part of the table for the whole.
/// Failures throw `tool_error`.
class export_writer {
public:
  /// The directory must be empty, or have only the files of a killed export.
  explicit export_writer(const std::string& directory);
  /// Removes the files of an unfinished export.
  ~export_writer();
  export_writer(const export_writer&) = delete;
  export_writer& operator=(const export_writer&) = delete;

  /// `item` is one line of JSON.
  void add(std::string_view item);
  /// The export is complete and durable once this returns.
  void finish(const export_source& source);

  uint64_t items() const {
    return items_;
  }

private:
  void open_file();
  void compress(bool ends_file);
  void close_file();
  void write_manifest(const std::string& stem, const std::string& text);
  /// Of a file in the export's folder, before and after `finish`.
  std::string staged_path(const std::string& name) const;
  std::string final_path(const std::string& name) const;
  /// Of a file in the export's folder.
  std::string md5_of(const std::string& name) const;

  std::unique_ptr<object_store> store_;
  const uint64_t started_ms_;
  std::unique_ptr<z_stream_s, void (*)(z_stream_s*)> deflater_;
  /// Stands for AWSDynamoDB until `finish`.
  std::string staged_;
  std::string id_;
  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
  size_t files_ = 0;
  /// The lines of manifest-files.json.
  std::string listing_;

  // Of the data file that is open.
  file_ptr file_;
  /// Within the export's folder.
  std::string name_;
  /// Lines that are not compressed yet.
  std::string pending_;
  uint64_t file_items_ = 0;
  uint64_t file_bytes_ = 0;
};

} // namespace covey::client
