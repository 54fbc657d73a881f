#include "covey/actors/redis/base/redis_host.hpp"

#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/session/command_runner.hpp"

namespace covey::redis {

core::reply redis_host::error_reply(const request_failure& x) const {
  return error_of(x);
}

core::reply redis_host::memory_error() const {
  return out_of_memory();
}

void redis_host::deliver_events(uint32_t keyspace,
                                core::operation_events events,
                                std::function<void()> then) {
  pubsub().dispatch(keyspace, std::move(events), std::move(then));
}

} // namespace covey::redis
