#include "covey/client/dynamodb/export_files.hpp"

#include "covey/client/import/line_reader.hpp"
#include "covey/client/import/record_splitter.hpp"
#include "covey/core/dynamodb/client/import_format.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

namespace fs = std::filesystem;

constexpr size_t max_export_record_bytes = max_export_record_mb << 20;
constexpr int input_poll_ms = 200;
constexpr size_t max_named_missing_files = 5;

/// Ends a listing; it does not leave this file.
struct listing_error : std::runtime_error {
  listing_error(const fs::path& path, const std::string& why)
    : std::runtime_error("cannot import '" + path.string() + "': " + why) {}
};

/// Concatenated files have a byte order mark at the start of each.
std::string_view without_margin(std::string_view line) {
  line = ini::without_byte_order_mark(line);
  return line.substr(std::min(line.size(), line.find_first_not_of(" \t\r")));
}

std::string read_records_of(int fd, const record_consumer& to) {
  using event = line_reader::event;
  line_reader reader{fd, max_export_record_bytes};
  std::optional<record_splitter> splitter;
  auto has_begun = false;
  for (std::string_view line; to.wants_more();) {
    auto got = reader.next(line, input_poll_ms);
    if (got == event::failed)
      return std::strerror(errno);
    if (got == event::unreadable)
      return reader.why_unreadable();
    if (got == event::end)
      return splitter && !splitter->at_end()
               ? "the file ends in the middle of a JSON value"
               : "";
    if (got == event::too_long)
      to.take(std::nullopt, reader.line_number());
    if (got != event::line || (line = without_margin(line)).empty())
      continue;
    if (!std::exchange(has_begun, true) && record_splitter::is_for(line))
      splitter.emplace();
    if (splitter)
      splitter->take(line, reader.line_number(), to.take);
    else
      to.take(line, reader.line_number());
    if (splitter && splitter->bytes() > max_export_record_bytes)
      return "the record around line " + std::to_string(reader.line_number())
             + " is longer than any item; " + core::dynamodb::scan_output;
  }
  return {};
}

bool is_manifest(const fs::path& path) {
  return path.stem() == "manifest-files" || path.stem() == "manifest-summary"
         || path.filename() == "_started";
}

/// macOS leaves hidden files with the names of others.
bool is_data_file(const fs::path& path) {
  auto type = path.extension();
  return !is_manifest(path) && path.filename().string().front() != '.'
         && (type == ".gz" || type == ".json" || type == ".jsonl"
             || type == ".ion");
}

/// A file that does not exist has no records.
void read_manifest(const fs::path& path,
                   const std::function<void(const nlohmann::json&)>& f) {
  if (!fs::exists(path))
    return;
  auto take = [&path, &f](std::optional<std::string_view> text, uint64_t line) {
    try {
      f(nlohmann::json::parse(text.value_or("")));
    } catch (const nlohmann::json::exception&) {
      throw listing_error{path, "line " + std::to_string(line)
                                  + " is damaged; download the file again"};
    }
  };
  auto always = [] {
    return true;
  };
  if (auto why = read_records(path, {take, always}); !why.empty())
    throw listing_error{path, why};
}

std::optional<uint64_t> item_count(const nlohmann::json& entry) {
  if (!entry.contains("itemCount"))
    return std::nullopt;
  return entry.at("itemCount").get<uint64_t>();
}

/// The only export in a download of its bucket or of AWSDynamoDB/.
fs::path export_below(const fs::path& path) {
  auto parent
    = fs::is_directory(path / "AWSDynamoDB") ? path / "AWSDynamoDB" : path;
  std::vector<fs::path> exports;
  std::error_code unreadable;
  for (const auto& entry : fs::directory_iterator{parent})
    if (fs::exists(entry.path() / "manifest-files.json", unreadable))
      exports.push_back(entry.path());
  if (exports.empty())
    throw listing_error{path, "it has no data files; give the directory that "
                              "has manifest-files.json and data/*.json.gz"};
  if (exports.size() > 1)
    throw listing_error{parent, "it has " + std::to_string(exports.size())
                                  + " exports; give the directory of one"};
  return exports[0];
}

class export_lister {
public:
  void add_path(const fs::path& path);

  export_listing result;

private:
  void add_file(const fs::path& path, std::optional<uint64_t> items);
  void add_directory(const fs::path& path);
  /// Adds the files of the manifest and removes them from `found`. Returns
  /// their total of items.
  uint64_t add_listed(const fs::path& manifest, const fs::path& data,
                      std::set<fs::path>& found);

  /// Positions in `result.files`, by canonical path.
  std::map<fs::path, size_t> positions_;
  std::set<fs::path> directories_;
};

void export_lister::add_file(const fs::path& path,
                             std::optional<uint64_t> items) {
  if (path != "-" && ::access(path.c_str(), R_OK) != 0)
    throw listing_error{path, std::strerror(errno)};
  // The path of a pipe has no canonical form.
  auto name = fs::is_regular_file(path) ? fs::canonical(path) : path;
  auto [known, is_new] = positions_.emplace(name, result.files.size());
  if (is_new)
    result.files.push_back({path});
  if (items)
    result.files[known->second].items = items;
}

uint64_t export_lister::add_listed(const fs::path& manifest,
                                   const fs::path& data,
                                   std::set<fs::path>& found) {
  uint64_t total = 0;
  size_t missing = 0;
  std::string names;
  read_manifest(manifest, [&](const nlohmann::json& entry) {
    fs::path key = entry.at("dataFileS3Key").get<std::string>();
    auto path = data / key.filename();
    // The user may have unpacked it.
    if (!fs::exists(path) && path.extension() == ".gz")
      path.replace_extension();
    found.erase(path);
    total += item_count(entry).value_or(0);
    if (fs::is_regular_file(path))
      add_file(path, item_count(entry));
    else if (++missing <= max_named_missing_files)
      names += (names.empty() ? "" : ", ") + key.filename().string();
  });
  if (missing > 0)
    throw listing_error{data, "it lacks " + std::to_string(missing)
                                + " of the files in manifest-files.json ("
                                + names
                                + "); download them, or name the data files "
                                  "to import only those"};
  return total;
}

void export_lister::add_directory(const fs::path& path) {
  auto is_data = fs::canonical(path).filename() == "data"
                 && !fs::is_directory(path / "data")
                 && !fs::exists(path / "manifest-files.json");
  auto root = is_data ? path / ".." : path;
  auto data = fs::is_directory(path / "data") ? path / "data" : path;
  if (!directories_.insert(fs::canonical(data)).second)
    return;
  std::optional<uint64_t> total;
  read_manifest(root / "manifest-summary.json", [&](const nlohmann::json& x) {
    if (x.value("exportType", "") == "INCREMENTAL_EXPORT")
      throw listing_error{path, core::dynamodb::incremental_export};
    if (x.value("outputFormat", "") == "ION")
      throw listing_error{path, core::dynamodb::ion_export};
    total = item_count(x);
    for (auto [name, text] : {std::pair{"exportTime", &result.export_time},
                              {"tableId", &result.table_id}})
      if (x.contains(name) && x.at(name).is_string())
        *text = x.at(name).get<std::string>();
  });
  std::set<fs::path> found;
  for (const auto& entry : fs::directory_iterator{data})
    if (is_data_file(entry.path()) && !entry.is_directory())
      found.insert(entry.path());
  if (auto manifest = root / "manifest-files.json"; fs::exists(manifest)) {
    auto listed = add_listed(manifest, data, found);
    if (total && listed != *total)
      throw listing_error{manifest, "it lists " + std::to_string(listed)
                                      + " items, but manifest-summary.json has "
                                      + std::to_string(*total)
                                      + "; download both files again"};
    result.unlisted.insert(result.unlisted.end(), found.begin(), found.end());
    return;
  }
  if (found.empty())
    add_directory(export_below(path));
  for (const auto& file : found)
    add_file(file, std::nullopt);
}

void export_lister::add_path(const fs::path& path) {
  if (path != "-" && fs::is_directory(path))
    add_directory(path);
  else if (is_manifest(path) && fs::exists(path))
    add_directory(path.has_parent_path() ? path.parent_path() : ".");
  else
    add_file(path, std::nullopt);
}

} // namespace

export_listing list_export_files(const std::vector<std::string>& paths) {
  export_lister lister;
  try {
    for (const auto& path : paths)
      lister.add_path(path);
  } catch (const listing_error& error) {
    lister.result.error = error.what();
  } catch (const fs::filesystem_error& error) {
    lister.result.error
      = listing_error{error.path1(), error.code().message()}.what();
  }
  return std::move(lister.result);
}

std::string read_records(const std::string& path, const record_consumer& to) {
  if (path == "-")
    return read_records_of(STDIN_FILENO, to);
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{
    std::fopen(path.c_str(), "re"), std::fclose};
  return file ? read_records_of(::fileno(file.get()), to)
              : std::strerror(errno);
}

} // namespace covey::client
