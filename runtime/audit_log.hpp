// Writes logins, refusals and administrative actions as JSON lines.

#pragma once

#include "covey/actors/node/audit_entry.hpp"
#include "covey/runtime/logging.hpp"

#include <array>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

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

  /// A line for each kind with suppressed entries that no line has reported.
  /// Leaves out those of the second of `date_us`, unless `is_last`.
  std::vector<std::string> summaries(uint64_t date_us, bool is_last = false);

  /// The line that takes the place of so many lines that the file did not take.
  std::string notice_of_dropped(uint64_t count, uint64_t date_us) const;

private:
  struct line_count {
    uint64_t second = 0;
    uint64_t written = 0;
    uint64_t suppressed = 0;
  };

  /// With the fields that every line has.
  json_line begin_line(const char* event, const audit_entry& x,
                       uint64_t date_us) const;

  std::string node_;
  std::mutex mutex_;
  /// By kind. Clients without a user have their own limits, so that they cannot
  /// hide the lines of users.
  std::array<line_count, 4> counts_;
  std::array<line_count, 4> anonymous_counts_;
};

/// Starts the audit log of the process, as `start_logging` does the other log.
std::string start_audit_log(const std::string& file, const std::string& node);

/// These two do nothing without an audit log. Any thread may call them.
void write_audit(const audit_entry& x);
/// Call about once a second, and with `is_last` before the process ends.
void write_audit_summaries(bool is_last = false);

} // namespace covey::runtime
