#include "covey/actors/redis/redis_host.hpp"

#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/redis_commands.hpp"

namespace covey::redis {

core::reply redis_host::error_reply(const client_answer& failure) const {
  return error_of(failure);
}

core::reply redis_host::memory_error() const {
  return core::reply::error(client_memory_full);
}

void redis_host::deliver_events(uint32_t keyspace,
                                core::operation_events events,
                                std::function<void()> then) {
  pubsub().dispatch(keyspace, std::move(events), std::move(then));
}

} // namespace covey::redis
