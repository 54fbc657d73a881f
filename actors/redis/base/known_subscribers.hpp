// The numbers of subscribers on this node and on the others.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/core/linearizable/rows/operation_events.hpp"
#include "covey/core/redis/pubsub/subscriber_counts.hpp"

#include <atomic>

namespace covey::redis {

/// Thread-safe.
class known_subscribers final : public core::message_audience {
public:
  void add_own(std::string_view group, int64_t change) {
    own_.lock()->add(group, change);
  }
  void add_remote(std::string_view group, int64_t change);
  int64_t count_remote(uint32_t keyspace, std::string_view channel,
                       bool is_sharded);
  int64_t count(uint32_t keyspace, const core::published_message& x) override;
  int64_t count_subscribers(uint32_t keyspace, std::string_view channel,
                            bool is_sharded) override;

private:
  guarded<core::subscriber_counts> own_;
  guarded<core::subscriber_counts> remote_;
  std::atomic<bool> has_remote_{false};
};

} // namespace covey::redis
