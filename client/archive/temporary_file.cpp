#include "covey/client/archive/temporary_file.hpp"

#include "covey/client/archive/aws_profile.hpp"

#include <cerrno>
#include <cstring>
#include <unistd.h>

namespace covey::client {

namespace {

std::string temporary_folder() {
  auto result = environment_value("TMPDIR");
  return result.empty() ? "/tmp" : result;
}

} // namespace

file_ptr create_temporary_file() {
  auto path = temporary_folder() + "/covey-backup-XXXXXX";
  file_ptr result;
  if (auto descriptor = ::mkstemp(path.data()); descriptor >= 0) {
    ::unlink(path.c_str());
    result.reset(::fdopen(descriptor, "w+b"));
  }
  flush_temporary_file(result.get());
  return result;
}

void flush_temporary_file(std::FILE* file) {
  if (file == nullptr || std::fflush(file) != 0 || std::ferror(file) != 0)
    throw tool_error{"cannot write a temporary file in " + temporary_folder()
                     + ": " + std::strerror(errno)
                     + "; set TMPDIR to a directory with free space"};
}

} // namespace covey::client
