#include "covey/client/description/secret_files.hpp"

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <unistd.h>

namespace covey::client {

std::string create_secret_file(const std::string& path,
                               const std::string& text) {
  auto file
    = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0)
    return "cannot create '" + path + "': " + std::strerror(errno);
  // A short write sets no error.
  errno = ENOSPC;
  std::string error;
  if (::write(file, text.data(), text.size())
        != static_cast<ssize_t>(text.size())
      || ::fsync(file) != 0) {
    error = "cannot write '" + path + "': " + std::strerror(errno);
    ::unlink(path.c_str());
  }
  ::close(file);
  return error;
}

bool file_exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
}

} // namespace covey::client
