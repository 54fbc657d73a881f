#include "covey/storage/migration/store_swap.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <vector>

namespace covey::storage {

namespace {

using file_path = std::filesystem::path;

// The contents of LAYOUT during a swap. Every release refuses to open such a
// directory, instead of concluding that files were lost. DO NOT CHANGE.
constexpr std::string_view removing_old_files = "covey store swap: removing\n";
constexpr std::string_view moving_new_files = "covey store swap: moving\n";

bool is_table_file(const file_path& file) {
  auto extension = file.extension();
  return extension == ".wt" || extension == ".lsm" || extension == ".bf";
}

/// Works for files and directories.
failure sync_path(const std::string& path) {
  int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  int code = file >= 0 && ::fsync(file) == 0 ? 0 : errno;
  if (file >= 0)
    ::close(file);
  return code == 0 ? failure{} : refused("cannot sync " + path, code);
}

failure move_into(const file_path& file, const std::string& directory) {
  if (::rename(file.c_str(), (directory / file.filename()).c_str()) == 0)
    return {};
  int code = errno;
  return refused("cannot move " + file.string() + " to " + directory, code);
}

std::string layout_in(const std::string& directory) {
  return directory + "/" + layout_file;
}

failure remove_old_files(const std::string& directory) {
  failure error;
  for (const auto& file : store_files(directory, error))
    if (::unlink(file.c_str()) != 0) {
      int code = errno;
      return refused("cannot remove " + file.string(), code);
    }
  // A removal must not be lost or repeated once new files have these names.
  if (error.empty())
    error = sync_path(directory);
  if (error.empty())
    replace_file(layout_in(directory), moving_new_files, error);
  return error;
}

failure move_new_files(const std::string& directory) {
  auto staging = staging_directory(directory);
  failure error;
  for (const auto& file : store_files(staging, error))
    if (error.empty())
      error = move_into(file, directory);
  for (const auto& path : {directory, staging})
    if (error.empty())
      error = sync_path(path);
  // This ends the swap.
  if (error.empty())
    error = move_into(layout_in(staging), directory);
  return error.empty() ? sync_path(directory) : error;
}

bool is_swapping(const std::optional<std::string>& layout) {
  return layout == removing_old_files || layout == moving_new_files;
}

} // namespace

std::string staging_directory(const std::string& directory) {
  return directory + "/RESHARD";
}

std::vector<file_path> store_files(const std::string& directory,
                                   failure& error) {
  std::vector<file_path> result;
  std::error_code code;
  for (std::filesystem::directory_iterator i{directory, code}, end; i != end;
       i.increment(code)) {
    auto name = i->path().filename().string();
    if (is_table_file(name) || name.rfind("WiredTiger", 0) == 0
        || name == marker_file::name)
      result.push_back(i->path());
  }
  if (code)
    error = refused("cannot list " + directory, code.value());
  return result;
}

uint64_t table_file_bytes(const std::string& directory) {
  uint64_t result = 0;
  failure ignored;
  for (const auto& file : store_files(directory, ignored)) {
    std::error_code code;
    auto size = std::filesystem::file_size(file, code);
    result += is_table_file(file) && !code ? size : 0;
  }
  return result;
}

bool has_unfinished_swap(const std::string& directory) {
  failure ignored;
  std::error_code code;
  return std::filesystem::exists(staging_directory(directory), code)
         || is_swapping(read_file(layout_in(directory), ignored));
}

failure swap_stores(const std::string& directory) {
  auto staging = staging_directory(directory);
  failure error;
  auto paths = store_files(staging, error);
  paths.insert(paths.end(), {staging, directory});
  for (const auto& path : paths)
    if (error.empty())
      error = sync_path(path);
  // From here on, the new store is the valid one.
  if (error.empty())
    replace_file(layout_in(directory), removing_old_files, error);
  return error.empty() ? finish_swap(directory) : error;
}

failure finish_swap(const std::string& directory) {
  auto staging = staging_directory(directory);
  failure error;
  auto layout = read_file(layout_in(directory), error);
  if (is_swapping(layout) && !file_exists(layout_in(staging)))
    return {failure_kind::damage,
            "the rewritten store in " + staging + " is missing"};
  if (layout == removing_old_files)
    error = remove_old_files(directory);
  if (error.empty() && is_swapping(layout))
    error = move_new_files(directory);
  if (!error.empty())
    return error;
  std::error_code code;
  std::filesystem::remove_all(staging, code);
  return code ? refused("cannot remove " + staging, code.value()) : failure{};
}

} // namespace covey::storage
