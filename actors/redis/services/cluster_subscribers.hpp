// Counts the subscribers of all nodes, so that PUBLISH replies as one server.

#pragma once

#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/pubsub/subscriber_exchange.hpp"

#include <deque>

namespace covey::redis {

/// Each worker has one, and passes its changes to the one of the first worker.
class cluster_subscribers {
public:
  cluster_subscribers(redis_host& host, core::message_bus& bus,
                      known_subscribers& known);

  /// A client of this worker has joined or left a `core::subscriber_group`.
  void add(std::string group, int64_t change) {
    changes_.emplace_back(std::move(group), change);
  }
  /// Calls `done` once the responsive nodes of this data centre know the
  /// changes so far.
  void announce(std::function<void()> done);
  /// Call it at the end of each turn. Returns false if there was nothing to do.
  bool flush();

  /// Only that of the first worker is used.
  core::subscriber_exchange exchange;

private:
  uint64_t now_ms() const;
  bool pass_changes();

  redis_host& host_;
  known_subscribers& known_;
  std::vector<std::pair<std::string, int64_t>> changes_;
  /// With the versions that they wait for.
  std::deque<std::pair<uint64_t, std::function<void()>>> waiting_;
};

} // namespace covey::redis
