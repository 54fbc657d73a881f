#include "covey/client/command/cursor_file.hpp"

#include "covey/client/common/replaced_file.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <absl/strings/ascii.h>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace covey::client {

std::string read_cursor_file(const std::string& path, std::string& cursor) {
  std::error_code ignored;
  auto type = std::filesystem::status(path, ignored).type();
  if (type == std::filesystem::file_type::not_found)
    return {};
  if (type != std::filesystem::file_type::regular)
    return "'" + path + "' is not a regular file; check --cursor-file";
  std::string error;
  cursor = ini::read_text_file(path, error).value_or("");
  if (!error.empty())
    return error + "; check --cursor-file";
  absl::StripAsciiWhitespace(&cursor);
  return {};
}

std::string write_cursor_file(const std::string& path,
                              const std::string& cursor) {
  if (replace_file(path, cursor + '\n'))
    return {};
  return "cannot write '" + path + "': " + std::strerror(errno)
         + "; check --cursor-file";
}

} // namespace covey::client
