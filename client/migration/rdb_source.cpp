#include "covey/client/migration/rdb_source.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/core/redis/rdb/encoding.hpp"

#include <cerrno>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace covey::client {

using core::rdb::signature;
using core::rdb::valkey_signature;

constexpr std::string_view timestamp_annotation = "#TS:";

rdb_source::rdb_source(int fd) : fd_(fd) {
  auto is_incomplete = [this](std::string_view start) {
    return head_.size() < start.size() && start.rfind(head_, 0) == 0;
  };
  while (is_incomplete(signature) || is_incomplete(valkey_signature)
         || is_incomplete(timestamp_annotation)) {
    auto byte = read(1, [] {});
    if (byte.empty())
      break;
    head_ += byte;
  }
  if (struct stat info{}; ::fstat(fd, &info) == 0 && S_ISREG(info.st_mode))
    after_head_ = ::lseek(fd, 0, SEEK_CUR);
}

bool rdb_source::is_rdb() const {
  return head_ == signature || head_ == valkey_signature;
}

bool rdb_source::is_append_only() const {
  return can_rewind() && (head_ == "*" || head_ == timestamp_annotation);
}

std::string_view rdb_source::read(size_t most,
                                  const std::function<void()>& while_waiting) {
  constexpr int timeout_ms = 200;
  buffer_.resize(most);
  while (!was_interrupted() && error_ == 0) {
    while_waiting();
    pollfd waiting{fd_, POLLIN, 0};
    auto ready = ::poll(&waiting, 1, timeout_ms);
    if (ready == 0)
      continue;
    auto size = ready > 0 ? ::read(fd_, buffer_.data(), most) : -1;
    if (size >= 0)
      return {buffer_.data(), static_cast<size_t>(size)};
    if (errno != EINTR && errno != EAGAIN)
      error_ = errno;
  }
  return {};
}

std::string_view rdb_source::next(const std::function<void()>& while_waiting) {
  constexpr size_t read_bytes = 64 << 10;
  return std::exchange(is_at_head_, false) ? head_
                                           : read(read_bytes, while_waiting);
}

void rdb_source::rewind() {
  is_at_head_ = true;
  if (::lseek(fd_, after_head_, SEEK_SET) < 0)
    error_ = errno;
}

} // namespace covey::client
