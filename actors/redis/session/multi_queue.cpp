#include "covey/actors/redis/session/multi_queue.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"

#include <string>
#include <utility>

namespace covey::redis {

core::reply multi_queue::add(redis_request request, size_t size,
                             const core::client_memory& memory,
                             const core::user_login& user) {
  // EXEC will fail, so there is no need to keep the request.
  if (aborted_)
    return core::reply::status("QUEUED");
  bytes_ += size;
  if (bytes_ > max_bytes) {
    abort();
    return core::reply::error("ERR the transaction exceeds "
                              + std::to_string(max_bytes >> 20)
                              + " MB: split it");
  }
  user_charge_ = {user.memory, bytes_};
  if (!memory.admits_transaction(bytes_, user.memory.get())) {
    abort();
    return out_of_memory();
  }
  requests_.push_back(std::move(request));
  return core::reply::status("QUEUED");
}

void multi_queue::abort() {
  aborted_ = open_;
  bytes_ = 0;
  user_charge_ = {};
  requests_ = std::vector<redis_request>{};
}

std::optional<std::vector<redis_request>> multi_queue::close() {
  open_ = false;
  bytes_ = 0;
  user_charge_ = {};
  if (std::exchange(aborted_, false))
    return std::nullopt;
  return std::exchange(requests_, {});
}

} // namespace covey::redis
