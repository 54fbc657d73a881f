// The commands that a connection has sent since MULTI.

#pragma once

#include "covey/actors/redis/base/redis_request.hpp"
#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/user_accounts.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace covey::redis {

class multi_queue {
public:
  static constexpr size_t max_bytes = 64 << 20;

  void open() {
    open_ = true;
  }
  bool is_open() const {
    return open_;
  }
  size_t size() const {
    return requests_.size();
  }
  const std::vector<redis_request>& requests() const {
    return requests_;
  }
  size_t bytes() const {
    return bytes_;
  }

  /// Queues a valid request that takes `size` bytes and returns QUEUED. Aborts
  /// the transaction and returns an error if a memory limit is exceeded.
  core::reply add(redis_request request, size_t size,
                  const core::client_memory& memory,
                  const core::user_login& user = {});
  /// Makes the open transaction fail at EXEC. Does nothing if none is open.
  void abort();
  /// Returns the queued commands, or nothing if the transaction was aborted.
  std::optional<std::vector<redis_request>> close();

private:
  std::vector<redis_request> requests_;
  size_t bytes_ = 0;
  core::answer_charge user_charge_;
  bool open_ = false;
  bool aborted_ = false;
};

} // namespace covey::redis
