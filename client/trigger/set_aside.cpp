#include "covey/client/trigger/set_aside.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/trigger/own_tables.hpp"
#include "covey/core/dynamodb/trigger/failed_record.hpp"

#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::client {

namespace {

/// All three return 0, or the error's number.
int sync_directory_of(const std::string& path) {
  auto directory = std::filesystem::path{path}.parent_path() / ".";
  auto fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return errno;
  auto result = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  return result;
}

int append_whole_line(int fd, std::string line) {
  struct stat before {};
  if (::flock(fd, LOCK_EX) != 0 || ::fstat(fd, &before) != 0)
    return errno;
  if (!S_ISREG(before.st_mode))
    return ENOTSUP;
  // A crash may have left a part of a line.
  auto last = '\n';
  if (before.st_size > 0 && ::pread(fd, &last, 1, before.st_size - 1) != 1)
    return EIO;
  if (last != '\n')
    line.insert(0, 1, '\n');
  for (std::string_view rest = line; !rest.empty();) {
    auto written = ::write(fd, rest.data(), rest.size());
    if (written < 0) {
      auto cause = errno;
      return ::ftruncate(fd, before.st_size) == 0 ? cause : errno;
    }
    rest.remove_prefix(static_cast<size_t>(written));
  }
  return ::fsync(fd) == 0 ? 0 : errno;
}

/// Opens the file each time, so that it can be moved away.
int append_to_file(const std::string& path, std::string line) {
  auto fd = ::open(path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0)
    return errno;
  auto result = append_whole_line(fd, std::move(line));
  ::close(fd);
  return result != 0 ? result : sync_directory_of(path);
}

std::string set_aside_file_error(const std::string& path, int number) {
  return "cannot append to the regular file " + path + ": "
         + std::generic_category().message(number);
}

} // namespace

void prepare_set_aside(const trigger_arguments& given,
                       dynamodb_connection& link) {
  if (!given.set_aside_table.empty())
    prepare_own_table(link, given.set_aside_table,
                      {core::dynamodb::trigger_key_name,
                       core::dynamodb::failed_record_key_name},
                      "--set-aside-table");
  if (given.set_aside_file.empty())
    return;
  if (auto error = append_to_file(given.set_aside_file, {}); error != 0)
    throw tool_error{set_aside_file_error(given.set_aside_file, error)
                       + "; check --set-aside-file",
                     tool_error::kind::usage};
}

std::string set_aside(const trigger_arguments& given, dynamodb_connection& link,
                      const core::dynamodb::delivery_job& job) {
  if (const auto& path = given.set_aside_file; !path.empty()) {
    auto error = append_to_file(
      path, core::dynamodb::failed_record_line(given.trigger(), job));
    return error != 0 ? set_aside_file_error(path, error) : "";
  }
  for (const auto& request : core::dynamodb::failed_record_requests(
         given.set_aside_table, given.trigger(), job)) {
    retry_schedule retries{link.endpoint().timeout};
    if (auto x = link.call("PutItem", request, retries, true); !x.ok())
      return error_of(link.endpoint(), "PutItem to " + given.set_aside_table, x)
        .what();
  }
  return {};
}

} // namespace covey::client
