#include "covey/client/common/replaced_file.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <unistd.h>

namespace covey::client {

bool replace_file(const std::string& path, const std::string& text) {
  // Renaming must replace the target of a symbolic link, not the link.
  std::error_code failed;
  auto resolved = std::filesystem::canonical(path, failed);
  auto target = failed ? path : resolved.string();
  auto temporary = target + ".new";
  auto* file = std::fopen(temporary.c_str(), "we");
  if (file == nullptr)
    return false;
  auto is_written
    = std::fwrite(text.data(), 1, text.size(), file) == text.size()
      && std::fflush(file) == 0 && ::fsync(::fileno(file)) == 0
      && std::rename(temporary.c_str(), target.c_str()) == 0;
  auto cause = errno;
  if (!is_written)
    ::unlink(temporary.c_str());
  std::fclose(file);
  errno = cause;
  return is_written;
}

} // namespace covey::client
