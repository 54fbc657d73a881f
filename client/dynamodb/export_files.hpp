// The data files of DynamoDB exports, and the records in them.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::client {

/// An item of 400 KB can take twelve times as much JSON.
inline constexpr size_t max_export_record_mb = 8;

struct export_file {
  /// "-" is stdin.
  std::string path;
  /// According to the manifest.
  std::optional<uint64_t> items{};
};

struct export_listing {
  /// In the order of the paths, each file once.
  std::vector<export_file> files;
  /// Data files beside a manifest that does not list them.
  std::vector<std::string> unlisted;
  /// From manifest-summary.json; empty if it does not say.
  std::string export_time;
  std::string table_id;
  /// Why the paths cannot be imported, and what to do; otherwise empty.
  std::string error;
};

/// A path is a data file, the directory of an export, or its folder "data". A
/// manifest stands for its directory.
export_listing list_export_files(const std::vector<std::string>& paths);

struct record_consumer {
  /// Gets each record and the line where it begins, or no text if the record is
  /// too long.
  std::function<void(std::optional<std::string_view>, uint64_t)> take;
  /// Asked after each line, and while the input is silent.
  std::function<bool()> wants_more;
};

/// Reads a file of JSON records, compressed or not. Returns why it cannot be
/// read to its end, or an empty text.
std::string read_records(const std::string& path, const record_consumer& to);

} // namespace covey::client
