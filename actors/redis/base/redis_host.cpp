#include "covey/actors/redis/base/redis_host.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"

namespace covey::redis {

core::reply redis_host::error_reply(const request_failure& x) const {
  return error_of(x);
}

core::reply redis_host::memory_error() const {
  return out_of_memory();
}

} // namespace covey::redis
