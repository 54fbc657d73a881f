// Lines of a file, in constant memory, without waiting for ever.

#pragma once

#include "covey/client/import/text_decoder.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace covey::client {

class line_reader {
public:
  enum class event {
    /// A line, without its end.
    line,
    /// A line longer than the limit was skipped.
    too_long,
    /// Nothing yet; call again.
    nothing,
    end,
    /// errno tells why.
    failed,
    /// It is no text that can be read: `why_unreadable`.
    unreadable,
  };

  /// Does not own `fd`. `head` has up to 5 bytes that were read from it
  /// already.
  line_reader(int fd, size_t max_line_bytes, std::string_view head = {})
    : fd_(fd), max_line_bytes_(max_line_bytes), bytes_read_(head.size()) {
    decoder_.take(head, buffer_);
  }

  /// Waits up to `timeout_ms`, or until a signal comes. `line` is valid until
  /// the next call.
  event next(std::string_view& line, int timeout_ms);

  /// Of the current line, from 1.
  uint64_t line_number() const {
    return line_number_;
  }
  uint64_t bytes_read() const {
    return bytes_read_;
  }
  const std::string& why_unreadable() const {
    return decoder_.why();
  }

private:
  bool take_line(std::string_view& line);
  event fill(int timeout_ms);

  int fd_;
  size_t max_line_bytes_;
  text_decoder decoder_;
  std::string buffer_;
  size_t begin_ = 0;
  /// What is before has no line end.
  size_t searched_ = 0;
  bool skipping_ = false;
  bool at_end_ = false;
  uint64_t line_number_ = 0;
  uint64_t bytes_read_ = 0;
};

} // namespace covey::client
