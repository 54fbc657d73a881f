// The log of the process: sentences on stderr or in a file.

#pragma once

#include "covey/runtime/log_queue.hpp"

#include <cstdint>
#include <cstdio>
#include <string>

namespace covey::runtime {

/// In spdlog's order.
enum class log_level : uint8_t { trace, debug, info, warn, error, off };

/// DO NOT REORDER: settings.def lists the names in this order.
enum class log_format : uint8_t { text, json };

/// A JSON object in ASCII that begins with the time. Bytes that are not UTF-8
/// become U+FFFD.
class json_line {
public:
  explicit json_line(uint64_t date_us);

  void add(const char* name, const std::string& value);
  void add(const char* name, uint64_t value);
  std::string text() const {
    return text_ + '}';
  }

private:
  std::string text_;
};

/// Points spdlog's default logger at `file`, or at stderr (coloured if that is
/// a terminal) if `file` is empty. Replaces what an earlier call set up. Lines
/// are `2024-05-01T12:00:00.000+00:00 info the sentence`; they pass through a
/// `log_queue`, which those of level info and above also settle.
/// Returns an empty string, or one line saying why `file` cannot be written;
/// the logger is unchanged then. Throws as `log_queue` does.
std::string start_logging(log_level level, const std::string& file,
                          log_format format = log_format::text);

/// The same for the audit log. `file` is "-" for stdout.
std::string open_audit_file(const std::string& file,
                            log_queue::notice make_notice);
/// Queues and settles the line. Does nothing without an audit log.
void write_audit_line(const std::string& line);

/// Opens the files of both logs again, for log rotation. A log keeps its old
/// file if that fails.
void reopen_log();

/// The lines that each log has dropped since it was started.
struct log_losses {
  uint64_t ordinary = 0;
  uint64_t audit = 0;
};
log_losses dropped_log_lines();

/// Warns in the ordinary log if the audit log has dropped further lines, at
/// most once a minute. Call it about once a second.
void report_audit_losses();

/// Call before the process ends; see `log_queue::drain`.
void drain_logs();

/// Prints a short text to stdout or stderr, unless the stream takes nothing for
/// a second. Allocates no memory.
void print_unless_stalled(std::FILE* stream, const char* text);

} // namespace covey::runtime
