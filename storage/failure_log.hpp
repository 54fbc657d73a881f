// Remembers the errors of a data directory's files, also across restarts.

#pragma once

#include "covey/core/base/failure_streak.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

namespace covey::storage {

/// Present after an error of a file: docs/internals/format/keys.md.
inline constexpr const char* failing_file = "FAILING";

/// Thread-safe.
class failure_log {
public:
  /// Continues the streak that an earlier process has left in `directory`.
  failure_log(std::string directory, std::function<uint64_t()> now_ms);

  /// A file could not be read or written, or is not as it was left. `code` is
  /// an errno value, or WiredTiger's.
  void note(int code, const std::string& text);

  /// Repeats the last failed read, if that was the last error: no request may
  /// need those bytes for a long time. Success ends the streak. Can block.
  void retry_read();
  /// As `failure_streak::relent`.
  void relent();

  /// For an error that a rebuild would not repair, such as a lost permission.
  void set_unwritable(bool x) {
    is_unwritable_ = x;
  }
  /// Whether readiness and `may-stop` must know of an error.
  bool is_failing() const;

  core::failure_streak streak() const;
  std::string last_error() const;
  /// Whether an error has counted since the last call, and the next process
  /// will know of it.
  bool take_saved_error();

private:
  std::string path() const;
  bool save() const;

  std::string directory_;
  std::function<uint64_t()> now_ms_;
  mutable std::mutex mutex_;
  core::failure_streak streak_;
  int code_ = 0;
  std::string text_;
  bool has_saved_error_ = false;
  std::atomic<bool> is_unwritable_{false};
};

} // namespace covey::storage
