#include "covey/client/common/progress_line.hpp"

#include <cstdio>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

constexpr const char* erase_terminal_line = "\r\033[K";

} // namespace

bool is_stderr_terminal() {
  return ::isatty(STDERR_FILENO) == 1;
}

void print_above_progress(const std::string& line) {
  std::fprintf(stderr, "%s%s\n",
               is_stderr_terminal() ? erase_terminal_line : "", line.c_str());
}

bool progress_line::is_due() const {
  return clock::now() - last_ >= std::chrono::seconds{is_terminal_ ? 1 : 30};
}

void progress_line::show(const std::string& text) {
  last_ = clock::now();
  is_shown_ = true;
  if (is_terminal_)
    std::fprintf(stderr, "%s%s", erase_terminal_line, text.c_str());
  else
    std::fprintf(stderr, "%s\n", text.c_str());
}

void progress_line::clear() {
  if (std::exchange(is_shown_, false) && is_terminal_)
    std::fputs(erase_terminal_line, stderr);
}

} // namespace covey::client
