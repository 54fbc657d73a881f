#include "covey/actors/redis/base/known_subscribers.hpp"

namespace covey::redis {

void known_subscribers::add_remote(std::string_view group, int64_t change) {
  auto counts = remote_.lock();
  counts->add(group, change);
  has_remote_ = !counts->empty();
}

int64_t known_subscribers::count_remote(uint32_t keyspace,
                                        std::string_view channel,
                                        bool is_sharded) {
  return has_remote_ ? remote_.lock()->count(keyspace, channel, is_sharded) : 0;
}

int64_t known_subscribers::count(uint32_t keyspace,
                                 const core::published_message& x) {
  auto own = own_.lock()->count(keyspace, x.channel, x.is_sharded);
  return own + count_remote(keyspace, x.channel, x.is_sharded);
}

int64_t known_subscribers::count_subscribers(uint32_t keyspace,
                                             std::string_view channel,
                                             bool is_sharded) {
  auto own = own_.lock()->count_subscribers(keyspace, channel, is_sharded);
  return own + remote_.lock()->count_subscribers(keyspace, channel, is_sharded);
}

} // namespace covey::redis
