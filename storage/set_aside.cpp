#include "covey/storage/set_aside.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/member_file.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

namespace covey::storage {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view prefix = "lost-";
constexpr const char* lock_name = "LOCK";

/// Moves all but the lock, which its holder goes on to hold, and what belongs
/// to the file system. What says that data was lost, and whose it is, goes
/// last: a start after an interruption goes on with it.
bool empty_into(const fs::path& directory, const fs::path& target,
                std::error_code& code) {
  if (!fs::create_directory(target, code))
    return false;
  std::vector<fs::path> names;
  for (const auto& entry : fs::directory_iterator{directory, code}) {
    auto name = entry.path().filename();
    if (name != lock_name && name != "lost+found"
        && name.string().rfind(prefix, 0) != 0)
      names.push_back(name);
  }
  std::stable_partition(names.begin(), names.end(), [](const auto& name) {
    return name != lost_file && name != member_file;
  });
  std::stable_partition(names.begin(), names.end(), [](const auto& name) {
    return name != member_file;
  });
  for (const auto& name : names)
    if (!code)
      fs::rename(directory / name, target / name, code);
  sync_directory_of(target.string());
  sync_directory_of((target / lost_file).string());
  return !code;
}

fs::path plain_path(const std::string& directory) {
  auto result = fs::path{directory}.lexically_normal();
  return result.has_filename() ? result : result.parent_path();
}

void add_copies(const fs::path& directory, const std::string& start,
                std::vector<std::string>& out) {
  std::error_code code;
  for (fs::directory_iterator i{directory, code}, end; i != end;
       i.increment(code))
    if (i->path().filename().string().rfind(start, 0) == 0)
      out.push_back(i->path().string());
}

} // namespace

bool is_unused(const std::string& directory) {
  for (const char* name :
       {"LAYOUT", "WiredTiger", marker_file::name, member_file})
    if (file_exists(directory + "/" + name))
      return false;
  return true;
}

std::vector<std::string> list_set_aside(const std::string& directory) {
  auto plain = plain_path(directory);
  std::vector<std::string> result;
  add_copies(plain, std::string{prefix}, result);
  add_copies(plain.has_parent_path() ? plain.parent_path() : ".",
             plain.filename().string() + "." + std::string{prefix}, result);
  std::sort(result.begin(), result.end());
  return result;
}

std::string set_aside(const std::string& directory, uint64_t now_s,
                      failure& error) {
  auto plain = plain_path(directory);
  auto beside = [&](uint64_t n) {
    return plain.string() + "." + std::string{prefix} + std::to_string(n);
  };
  auto within = [&](uint64_t n) {
    return plain / (std::string{prefix} + std::to_string(n));
  };
  while (file_exists(beside(now_s)) || file_exists(within(now_s).string()))
    ++now_s;
  std::error_code code;
  // A link leads to the disk that is meant for the data.
  if (!fs::is_symlink(plain, code)) {
    fs::rename(plain, beside(now_s), code);
    if (!code) {
      sync_directory_of(plain.string());
      return beside(now_s);
    }
  }
  if (empty_into(plain, within(now_s), code))
    return within(now_s).string();
  error = refused("cannot move the contents of " + directory + " aside",
                  code.value());
  return {};
}

} // namespace covey::storage
