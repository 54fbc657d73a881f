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
constexpr std::string_view layout_title = "covey store 1";
/// Releases without sorted runs would serve stale data, and refuse this title.
constexpr std::string_view runs_layout_title = "covey store 2";
/// The same for the rows of linearizable keyspaces.
constexpr std::string_view rows_layout_title = "covey store 3";

/// What is fixed at creation, by the names of its knobs.
std::vector<std::pair<std::string, std::string>>
fixed_knobs(const wiredtiger_options& options) {
  return {{"storage.shards", std::to_string(options.shards)},
          {"storage.table-type", to_string(options.type)},
          {"storage.compression", to_string(options.compressor)}};
}

std::string layout_text(const wiredtiger_options& options,
                        std::string_view runs_title = runs_layout_title) {
  std::string result{options.type == table_type::runs ? runs_title
                                                      : layout_title};
  result += '\n';
  for (const auto& [knob, value] : fixed_knobs(options))
    result.append(knob).append(" ").append(value).append("\n");
  return result;
}

/// The table type that a LAYOUT file names, or `runs` if it names none.
table_type stored_type(const std::string& text) {
  std::istringstream in{text};
  for (std::string word; in >> word;)
    for (auto type : {table_type::btree, table_type::lsm})
      if (word == to_string(type))
        return type;
  return table_type::runs;
}

/// Whether a store in `directory` can have been created with `value`.
bool is_possible_layout(const std::string& directory, const std::string& knob,
                        const std::string& value) {
  if (knob == "storage.shards")
    return value == std::to_string(stored_shards(directory).value_or(0));
  if (knob == "storage.table-type")
    return value == to_string(stored_type(value));
  return value == to_string(compression::none)
         || value == to_string(compression::snappy)
         || value == to_string(compression::zlib);
}

bool check_layout(const wiredtiger_options& options, const std::string& path,
                  const std::string& text, failure& error) {
  std::istringstream in{text};
  std::string title;
  std::getline(in, title);
  auto known = title == layout_title || title == runs_layout_title
               || title == rows_layout_title;
  if (!known && !in.eof()
      && title.compare(0, layout_name.size(), layout_name) == 0) {
    error = path + " specifies the unsupported format \"" + title
            + "\": run the coveyd version that wrote it";
    return false;
  }
  auto has_runs = stored_type(text) == table_type::runs;
  for (const auto& [knob, value] : fixed_knobs(options)) {
    std::string name;
    std::string created;
    if (!known || has_runs == (title == layout_title)
        || !(in >> name >> created) || name != knob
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

/// The old tables are removed only when all their rows have been copied.
bool has_room_to_convert(const wiredtiger_options& options, failure& error) {
  auto needed = options.min_free_mb << 20;
  std::error_code code;
  for (const auto& entry :
       std::filesystem::directory_iterator{options.directory, code})
    if (entry.path().filename().string().rfind("data.", 0) == 0) {
      auto size = entry.file_size(code);
      needed += code ? 0 : size;
    }
  auto free = free_bytes(options.directory).value_or(needed);
  if (free < needed)
    error = "converting the store in " + options.directory
            + " to sorted runs needs " + std::to_string((needed >> 20) + 1)
            + " MB of free disk space, but " + std::to_string(free >> 20)
            + " MB are free: free some space, or set storage.table-type to "
              "auto; the store is unchanged";
  return free >= needed;
}

/// Checks the LAYOUT file of an existing store, and settles its table type.
bool adopt_layout(wiredtiger_options& options, const std::string& path,
                  const std::string& text, failure& error) {
  auto stored = stored_type(text);
  auto wants_runs = options.type == table_type::runs;
  if (wants_runs || options.type == table_type::automatic)
    options.type = stored;
  return check_layout(options, path, text, error);
}

/// From here on the store cannot go back to a release without sorted runs.
bool start_conversion(wiredtiger_options& options, const std::string& path,
                      failure& error) {
  options.type = table_type::runs;
  return has_room_to_convert(options, error)
         && replace_file(path, layout_text(options), error);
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
  // The files of LSM trees and runs are numbered, and are checked later.
  if (used && options.type == table_type::btree)
    for (uint32_t shard = 0; shard < options.shards; ++shard)
      names.push_back(table_name(shard) + ".wt");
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
  std::istringstream in{read_file(directory + "/LAYOUT", ignored).value_or("")};
  uint32_t shards = 0;
  for (std::string word; in >> word;)
    if (word == "storage.shards" && in >> shards && shards > 0
        && shards <= max_marked_shards)
      return shards;
  return std::nullopt;
}

table_type stored_table_type(const std::string& directory) {
  failure ignored;
  return stored_type(read_file(directory + "/LAYOUT", ignored).value_or(""));
}

bool has_rows_in_runs(const std::string& directory) {
  failure ignored;
  auto text = read_file(directory + "/LAYOUT", ignored).value_or("");
  return text.substr(0, text.find('\n')) == rows_layout_title;
}

failure record_rows_in_runs(const wiredtiger_options& options) {
  failure error;
  replace_file(options.directory + "/LAYOUT",
               layout_text(options, rows_layout_title), error);
  return error;
}

std::optional<store_state> prepare_store(wiredtiger_options& options,
                                         failure& error) {
  const auto& directory = options.directory;
  auto layout_path = directory + "/LAYOUT";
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
  auto wants_runs = options.type == table_type::runs && options.compacts;
  if (!layout && options.type == table_type::automatic)
    options.type = table_type::runs;
  if (layout) {
    if (!adopt_layout(options, layout_path, *layout, error))
      return std::nullopt;
  } else if (used) {
    error = {failure_kind::damage, layout_path + " is missing"};
    return std::nullopt;
  } else if (file_exists(directory + "/WiredTiger")) {
    error = directory
            + " contains a WiredTiger database that covey did not create: use "
              "a different directory";
    return std::nullopt;
  } else if (!replace_file(layout_path, layout_text(options), error)) {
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
  if (wants_runs && options.type != table_type::runs
      && !start_conversion(options, layout_path, error))
    return std::nullopt;
  return used ? store_state::used : store_state::created;
}

} // namespace covey::storage
