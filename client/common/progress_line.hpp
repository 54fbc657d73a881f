// Shows on stderr that long work is advancing.

#pragma once

#include <chrono>
#include <string>

namespace covey::client {

bool is_stderr_terminal();

/// Prints a line that stays on stderr, in place of a progress line if one is
/// shown. Any thread may call this.
void print_above_progress(const std::string& line);

/// A terminal gets one line that is rewritten, and a log gets a line each time.
/// For one thread at a time.
class progress_line {
public:
  progress_line() = default;
  ~progress_line() {
    clear();
  }
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;

  /// True a second after the start or the last `show` on a terminal, and after
  /// 30 seconds in a log.
  bool is_due() const;
  void show(const std::string& text);
  /// Erases the line from a terminal. Call this before other output.
  void clear();

private:
  using clock = std::chrono::steady_clock;

  bool is_terminal_ = is_stderr_terminal();
  bool is_shown_ = false;
  clock::time_point last_ = clock::now();
};

} // namespace covey::client
