#include "covey/storage/wiredtiger/files.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/wiredtiger/config.hpp"

#include <filesystem>
#include <sstream>
#include <unistd.h>
#include <utility>
#include <vector>

namespace covey::storage {

namespace {

/// With the number of the format.
constexpr std::string_view layout_name = "covey store ";

/// What is fixed at creation, by the names of its knobs.
std::vector<std::pair<std::string, std::string>>
fixed_knobs(const wiredtiger_options& options, const store_format& format) {
  return {{"storage.shards", std::to_string(options.shards)},
          {"storage.table-type", std::string{format.table_type}},
          {"storage.compression", to_string(options.compressor)}};
}

/// Whether a store in `directory` can have been created with `value`.
bool is_possible_layout(const std::string& directory, const std::string& knob,
                        const std::string& value) {
  if (knob == "storage.shards")
    return value == std::to_string(stored_shards(directory).value_or(0));
  return knob == "storage.compression"
         && (value == to_string(compression::none)
             || value == to_string(compression::snappy)
             || value == to_string(compression::zlib));
}

bool check_layout(const wiredtiger_options& options, const store_format& format,
                  const std::string& path, const std::string& text,
                  failure& error) {
  std::istringstream in{text};
  std::string title;
  std::getline(in, title);
  auto known = title == format.title;
  if (!known && !in.eof()
      && title.compare(0, layout_name.size(), layout_name) == 0) {
    error = path + " specifies the unsupported format \"" + title
            + "\": run the coveyd version that wrote it";
    return false;
  }
  for (const auto& [knob, value] : fixed_knobs(options, format)) {
    std::string name;
    std::string created;
    if (!known || !(in >> name >> created) || name != knob
        || (created != value
            && !is_possible_layout(options.directory, knob, created))) {
      error = {failure_kind::damage,
               path
                 + " is damaged (it can be recreated with the store's original "
                   "settings, as described in docs/internals/format/keys.md)"};
      return false;
    }
    if (created != value) {
      error = other_layout(options, name, value, created);
      return false;
    }
  }
  return true;
}

bool has_log(const std::string& directory) {
  std::error_code code;
  for (const auto& entry : std::filesystem::directory_iterator{directory, code})
    if (entry.path().filename().string().rfind("WiredTigerLog.", 0) == 0)
      return true;
  // What cannot be looked at does exist.
  return static_cast<bool>(code);
}

/// First missing file of a store that was created, empty if all are there.
std::string missing_file(const wiredtiger_options& options, bool used) {
  const auto& directory = options.directory;
  std::vector<std::string> names{"WiredTiger", "WiredTiger.turtle",
                                 "WiredTiger.wt"};
  if (used)
    names.push_back(table_name(system_table) + ".wt");
  const std::filesystem::path folder{directory};
  for (const auto& name : names)
    if (!file_exists((folder / name).string()))
      return name;
  return has_log(directory) ? "" : "WiredTigerLog.*";
}

/// A loss of power while the store is created may leave an empty turtle that
/// was not renamed yet: WiredTiger would take it for the real one, and fail.
void forget_unfinished_turtle(const std::string& directory) {
  if (!file_exists(directory + "/WiredTiger.turtle"))
    ::unlink((directory + "/WiredTiger.turtle.set").c_str());
}

bool has_room(const wiredtiger_options& options, failure& error) {
  // An eighth of the floor is what recovery and its checkpoint may need: an
  // engine that finds no room there panics.
  auto needed_mb = options.min_free_mb / 8;
  auto free = free_bytes(options.directory);
  if (free && *free >> 20 < needed_mb) {
    error = {failure_kind::passing,
             "the disk of " + options.directory
               + " is too full to start: " + std::to_string(*free >> 20)
               + " MB are free, " + std::to_string(needed_mb)
               + " MB are needed (an eighth of storage.min-free-mb): free some "
                 "disk space, then restart the node"};
    return false;
  }
  return true;
}

} // namespace

failure other_layout(const wiredtiger_options& options, const std::string& knob,
                     const std::string& value, const std::string& created) {
  return knob + " is " + value + ", but the store in " + options.directory
         + " was created with " + created + ": set " + knob + " to " + created
         + ", or use a different data directory";
}

std::optional<uint32_t> stored_shards(const std::string& directory) {
  failure ignored;
  // MARKERS has a checksum, but a store gets it only after LAYOUT.
  if (auto marks = marker_file::open(directory, ignored);
      marks && marks->read())
    return static_cast<uint32_t>(marks->read()->flushed.size());
  std::istringstream in{
    read_file(directory + "/" + layout_file, ignored).value_or("")};
  uint32_t shards = 0;
  for (std::string word; in >> word;)
    if (word == "storage.shards" && in >> shards && shards > 0
        && shards <= max_marked_shards)
      return shards;
  return std::nullopt;
}

failure check_fixed_settings(const wiredtiger_options& options,
                             const store_format& format) {
  auto path = options.directory + "/" + layout_file;
  failure error;
  if (auto text = read_file(path, error))
    check_layout(options, format, path, *text, error);
  return error.kind == failure_kind::damage ? failure{} : error;
}

failure write_layout(const wiredtiger_options& options,
                     const store_format& format) {
  auto text = std::string{format.title} + '\n';
  for (const auto& [knob, value] : fixed_knobs(options, format))
    text.append(knob).append(" ").append(value).append("\n");
  failure error;
  replace_file(options.directory + "/" + layout_file, text, error);
  return error;
}

std::optional<store_state> prepare_store(const wiredtiger_options& options,
                                         const store_format& format,
                                         failure& error) {
  const auto& directory = options.directory;
  auto layout_path = directory + "/" + layout_file;
  bool used = file_exists(directory + "/" + marker_file::name);
  auto damage_path = directory + "/" + damage_file;
  failure unread;
  if (auto found = read_file(damage_path, unread);
      found && options.remembers_damage) {
    error = {failure_kind::damage,
             "an earlier process found damage in " + directory + " ("
               + found->substr(0, found->find('\n')) + "; remove " + damage_path
               + " to start regardless)"};
    return std::nullopt;
  }
  if (!create_directory(directory, error) || !has_room(options, error))
    return std::nullopt;
  hide_from_others(directory);
  auto layout = read_file(layout_path, error);
  if (!error.empty())
    return std::nullopt;
  if (layout) {
    if (!check_layout(options, format, layout_path, *layout, error))
      return std::nullopt;
  } else if (used) {
    error = {failure_kind::damage, layout_path + " is missing"};
    return std::nullopt;
  } else if (file_exists(directory + "/WiredTiger")) {
    error = directory
            + " contains a WiredTiger database that covey did not create: use "
              "a different directory";
    return std::nullopt;
  } else if (error = write_layout(options, format); !error.empty()) {
    return std::nullopt;
  }
  // Tables are made after the turtle file: without it they would be forgotten.
  if (!used
      && !file_exists(directory + "/" + table_name(system_table) + ".wt")) {
    forget_unfinished_turtle(directory);
    return store_state::created;
  }
  auto missing = missing_file(options, used);
  if (!missing.empty()) {
    error = {failure_kind::damage, directory + "/" + missing + " is missing"};
    return std::nullopt;
  }
  return used ? store_state::used : store_state::created;
}

} // namespace covey::storage
