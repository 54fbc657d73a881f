// Keeps the users of redis.users-file up to date.

#pragma once

#include "covey/core/redis/users_file.hpp"

#include <atomic>
#include <ctime>
#include <memory>
#include <string>
#include <sys/types.h>
#include <tuple>

namespace covey::runtime {

/// Any thread may call `users` and `is_current`; only one calls the rest.
class redis_users {
public:
  /// Returns the problem, or nothing. After a problem the users are unchanged.
  std::string read(const std::string& path);
  /// Whether the file has changed since it was read, and not since the last
  /// call. A file that is still being written would lack some users.
  bool has_new_version();

  /// Empty before the first `read`.
  const std::string& path() const {
    return path_;
  }
  /// Null without a file.
  std::shared_ptr<const core::users_file> users() const {
    return std::atomic_load(&users_);
  }
  /// Takes no lock.
  bool is_current(const core::users_file* x) const {
    return x == current_;
  }

private:
  using version = std::tuple<ino_t, off_t, time_t, long>;

  version current_version() const;

  std::string path_;
  std::shared_ptr<const core::users_file> users_;
  std::atomic<const core::users_file*> current_{nullptr};
  version read_;
  version polled_;
};

} // namespace covey::runtime
