#include "covey/client/common/password_input.hpp"

#include "covey/core/base/utf8.hpp"
#include "covey/core/cluster/access/access_policy.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <cerrno>
#include <cstring>
#include <termios.h>
#include <unistd.h>

namespace covey::client {

namespace {

std::string read_first_line(std::FILE* from) {
  std::string line;
  // Leaves room for a byte-order mark.
  auto limit = core::max_password_bytes + 3;
  for (int c = std::fgetc(from);
       c != EOF && c != '\n' && c != '\r' && line.size() <= limit;
       c = std::fgetc(from))
    line += static_cast<char>(c);
  return line;
}

std::string read_without_echo(std::FILE* from) {
  termios usual{};
  if (::tcgetattr(::fileno(from), &usual) != 0)
    return read_first_line(from);
  auto silent = usual;
  silent.c_lflag = (silent.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
  ::tcsetattr(::fileno(from), TCSANOW, &silent);
  std::fputs("Password: ", stderr);
  auto line = read_first_line(from);
  ::tcsetattr(::fileno(from), TCSANOW, &usual);
  return line;
}

} // namespace

std::optional<std::string> read_password(std::FILE* from, std::string& error) {
  std::string line{ini::without_byte_order_mark(read_without_echo(from))};
  if (line.empty())
    error = "the first line is empty; it must hold the secret";
  else if (line.size() > core::max_password_bytes)
    error = "the first line is longer than "
            + std::to_string(core::max_password_bytes) + " bytes";
  else if (!core::is_utf8(line) || line.find('\0') != std::string::npos)
    error = "the first line is not UTF-8 text; save it as UTF-8";
  else
    return line;
  return std::nullopt;
}

std::optional<std::string> read_password_file(const std::string& path,
                                              std::string& error) {
  auto* file = std::fopen(path.c_str(), "re");
  if (file == nullptr) {
    error = std::strerror(errno);
    return std::nullopt;
  }
  auto result = read_password(file, error);
  std::fclose(file);
  return result;
}

} // namespace covey::client
