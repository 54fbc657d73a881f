// What an import from Redis tells the user, and why it has stopped.

#pragma once

#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"

#include <chrono>
#include <unordered_set>

namespace covey::client {

/// Such as "2 items".
inline std::string with_count(uint64_t count, const std::string& noun) {
  return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

class import_report {
public:
  /// A line on stderr.
  void say(const std::string& line) const;
  /// Names data that covey does not get. A repeated line is only counted.
  void lose(const std::string& line);
  /// Only the first reason is kept.
  void stop(std::string why, int code = exits::unavailable);
  /// False after `stop` or an interrupt.
  bool ok();

  const std::string& error() const {
    return error_;
  }
  int exit_code() const {
    return error_.empty() && losses > 0 ? exits::rejected : code_;
  }
  double seconds() const {
    return std::chrono::duration<double>(clock::now() - start_).count();
  }

  /// Includes those of earlier runs of the same import.
  uint64_t losses = 0;
  progress_line progress;

private:
  using clock = std::chrono::steady_clock;

  std::string error_;
  int code_ = exits::done;
  std::unordered_set<std::string> named_;
  clock::time_point start_ = clock::now();
};

} // namespace covey::client
