// The log of the process: sentences on stderr or in a file.

#pragma once

#include <cstdint>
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
/// are `2024-05-01T12:00:00.000+00:00 info the sentence`; those of level info
/// and above are out when the call that logs them returns.
/// Returns an empty string, or one line saying why `file` cannot be written;
/// the logger is unchanged then. Never throws; a full disk later costs lines
/// of the log, and says so on stderr.
std::string start_logging(log_level level, const std::string& file,
                          log_format format = log_format::text);

/// The same for the audit log. `file` is "-" for stdout.
std::string start_audit_log(const std::string& file);
/// The line is written when this returns. Does nothing without an audit log.
void write_audit_line(const std::string& line);

/// Opens the files of both logs again, for log rotation. A log keeps its old
/// file if that fails.
void reopen_log();

} // namespace covey::runtime
