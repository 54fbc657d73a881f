#include "covey/client/migration/import_report.hpp"

#include "covey/client/common/interrupt.hpp"

#include <cstdio>
#include <unistd.h>

namespace covey::client {

import_report::import_report() : is_terminal_(::isatty(STDERR_FILENO) == 1) {}

void import_report::say(const std::string& line) const {
  std::fprintf(stderr, "%s%s\n", is_terminal_ ? "\r\033[K" : "",
               for_terminal(line).c_str());
}

void import_report::lose(const std::string& line) {
  constexpr size_t max_remembered_lines = 10'000;
  ++losses;
  if (named_.size() == max_remembered_lines)
    named_.clear();
  if (named_.insert(line).second)
    say(line);
}

bool import_report::is_progress_due() {
  auto now = clock::now();
  if (now - last_progress_ < std::chrono::seconds{is_terminal_ ? 1 : 10})
    return false;
  last_progress_ = now;
  return true;
}

void import_report::show_progress(const std::string& line) const {
  std::fprintf(stderr, is_terminal_ ? "\r\033[K%s" : "%s\n", line.c_str());
}

void import_report::stop(std::string why, int code) {
  if (!error_.empty())
    return;
  error_ = was_interrupted() ? "interrupted" : std::move(why);
  code_ = was_interrupted() ? exits::unavailable : code;
}

bool import_report::ok() {
  if (was_interrupted())
    stop({});
  return error_.empty();
}

} // namespace covey::client
