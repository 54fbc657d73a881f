#include "covey/client/command/cursor_file.hpp"

#include "covey/client/common/replaced_file.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace covey::client {

namespace {

/// Far more than the cursor of 1024 partitions.
constexpr size_t max_cursor_file_bytes = 256 << 10;

std::string cursor_file_error(const char* verb, const std::string& path) {
  return std::string{"cannot "} + verb + " '" + path
         + "': " + std::strerror(errno) + "; check --cursor-file";
}

} // namespace

std::string read_cursor_file(const std::string& path, std::string& cursor) {
  std::error_code ignored;
  auto type = std::filesystem::status(path, ignored).type();
  if (type == std::filesystem::file_type::not_found)
    return {};
  if (type != std::filesystem::file_type::regular)
    return "'" + path + "' is not a regular file; check --cursor-file";
  std::ifstream in{path, std::ios::binary};
  cursor.resize(max_cursor_file_bytes);
  in.read(cursor.data(), max_cursor_file_bytes);
  if (!in.is_open() || in.bad())
    return cursor_file_error("read", path);
  cursor.resize(static_cast<size_t>(in.gcount()));
  // An editor may have added a byte order mark and other line ends.
  if (std::string_view mark = "\xef\xbb\xbf"; cursor.rfind(mark, 0) == 0)
    cursor.erase(0, mark.size());
  constexpr const char* blanks = " \t\r\n";
  cursor.erase(cursor.find_last_not_of(blanks) + 1);
  cursor.erase(0, cursor.find_first_not_of(blanks));
  return {};
}

std::string write_cursor_file(const std::string& path,
                              const std::string& cursor) {
  return replace_file(path, cursor + '\n') ? std::string{}
                                           : cursor_file_error("write", path);
}

} // namespace covey::client
