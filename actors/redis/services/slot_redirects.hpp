// Replies MOVED on the cluster port, so that clients keep their maps current.

#pragma once

#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/actors/redis/base/redis_request.hpp"

#include <map>

namespace covey::redis {

/// A client that missed a new master would leave its keys out of sums and
/// scans. Any node can still serve any key, so a redirect names only a healthy
/// leader that has not changed for a second, and two nodes never name each
/// other.
class slot_redirects {
public:
  explicit slot_redirects(redis_host& host) : host_(host) {}

  /// For a valid request of a client of the cluster port.
  std::optional<core::reply> redirect(const redis_client& client,
                                      const redis_request& request);
  void tick();

private:
  struct destination {
    uint32_t last_slot = 0;
    core::member_index member = 0;
    uint64_t since_us = 0;
  };
  /// The slots that this node does not serve itself, by the first of each run.
  using destinations = std::map<uint32_t, destination>;

  void refresh(uint32_t keyspace, destinations& known, uint64_t now_us);

  redis_host& host_;
  /// By keyspace, from its first request on.
  std::map<uint32_t, destinations> keyspaces_;
  uint64_t next_refresh_us_ = 0;
};

} // namespace covey::redis
