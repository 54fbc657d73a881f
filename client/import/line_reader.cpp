#include "covey/client/import/line_reader.hpp"

#include <cerrno>
#include <poll.h>
#include <unistd.h>

namespace covey::client {

namespace {

/// Packed bytes may be a thousand times as much text.
constexpr size_t line_chunk_bytes = 64 << 10;

} // namespace

bool line_reader::take_line(std::string_view& line) {
  auto end = buffer_.find('\n', searched_);
  searched_ = end == std::string::npos ? buffer_.size() : end + 1;
  if (end == std::string::npos && (!at_end_ || begin_ == buffer_.size()))
    return false;
  if (end == std::string::npos)
    end = buffer_.size();
  line = std::string_view{buffer_}.substr(begin_, end - begin_);
  begin_ = searched_;
  return true;
}

line_reader::event line_reader::fill(int timeout_ms) {
  buffer_.erase(0, begin_);
  searched_ -= begin_;
  begin_ = 0;
  pollfd waiting{fd_, POLLIN, 0};
  auto ready = ::poll(&waiting, 1, timeout_ms);
  if (ready <= 0)
    return ready == 0 || errno == EINTR ? event::nothing : event::failed;
  char chunk[line_chunk_bytes];
  auto n = ::read(fd_, chunk, line_chunk_bytes);
  if (n < 0)
    return errno == EINTR || errno == EAGAIN ? event::nothing : event::failed;
  bytes_read_ += static_cast<uint64_t>(n);
  at_end_ = n == 0;
  auto sound = at_end_
                 ? decoder_.finish(buffer_)
                 : decoder_.take({chunk, static_cast<size_t>(n)}, buffer_);
  return sound ? event::line : event::unreadable;
}

line_reader::event line_reader::next(std::string_view& line, int timeout_ms) {
  for (;;) {
    if (take_line(line)) {
      ++line_number_;
      if (skipping_ || line.size() > max_line_bytes_) {
        skipping_ = false;
        return event::too_long;
      }
      return event::line;
    }
    if (at_end_) {
      if (!skipping_)
        return event::end;
      skipping_ = false;
      ++line_number_;
      return event::too_long;
    }
    if (buffer_.size() - begin_ > max_line_bytes_) {
      skipping_ = true;
      buffer_.clear();
      begin_ = 0;
      searched_ = 0;
    }
    auto got = fill(timeout_ms);
    if (got != event::line)
      return got;
  }
}

} // namespace covey::client
