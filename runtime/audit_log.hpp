// Writes logins, refusals and administrative actions as JSON lines.

#pragma once

#include "covey/actors/node/audit_entry.hpp"

#include <array>
#include <mutex>
#include <string>
#include <utility>

namespace covey::runtime {

/// Thread-safe.
class audit_log {
public:
  /// Of each kind but `admin`, so that strangers cannot fill the disk quickly.
  static constexpr uint64_t max_logins_per_s = 1000;
  static constexpr uint64_t max_failures_per_s = 100;

  explicit audit_log(std::string node) : node_(std::move(node)) {}

  /// The line for an entry, without its end. Empty if the entry is beyond the
  /// limit; the next line of its kind then has the number of such entries.
  std::string line_for(const audit_entry& x, uint64_t date_us);

private:
  struct line_count {
    uint64_t second = 0;
    uint64_t written = 0;
    uint64_t suppressed = 0;
  };

  std::string node_;
  std::mutex mutex_;
  /// By kind.
  /// By kind. Clients without a user have their own limits, so that they cannot
  /// hide the lines of users.
  std::array<line_count, 4> counts_;
  std::array<line_count, 4> anonymous_counts_;
};

} // namespace covey::runtime
