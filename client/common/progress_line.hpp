// Shows on stderr that long work is advancing.

#pragma once

#include <chrono>
#include <cstdio>
#include <string>
#include <unistd.h>

namespace covey::client {

/// A terminal gets one line that is rewritten, and a log a line now and then.
class progress_line {
public:
  progress_line() = default;
  ~progress_line() {
    if (is_terminal_ && is_shown_)
      std::fputs("\r\033[K", stderr);
  }
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;

  bool is_due() const {
    return clock::now() - last_ >= std::chrono::seconds{is_terminal_ ? 1 : 30};
  }
  void show(const std::string& text) {
    last_ = clock::now();
    is_shown_ = true;
    std::fprintf(stderr, is_terminal_ ? "\r\033[K%s" : "%s\n", text.c_str());
  }

private:
  using clock = std::chrono::steady_clock;

  bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
  bool is_shown_ = false;
  clock::time_point last_ = clock::now();
};

} // namespace covey::client
