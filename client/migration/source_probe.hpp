// Asks the source of an import for its state, on a connection of its own.

#pragma once

#include "covey/client/migration/redis_connection.hpp"
#include "covey/core/redis/migration/source_status.hpp"

namespace covey::client {

/// Long enough for Redis's PING to its replicas, every 10 s by default.
inline constexpr std::chrono::seconds source_timeout{60};

class source_probe {
public:
  /// `source` outlives the probe. Connects at the first use.
  explicit source_probe(const redis_endpoint& source) : source_(source) {}

  /// Nothing if the source does not tell; `error` then has the reason.
  std::optional<core::migration::source_status> status();
  /// For a node of a Redis Cluster. True also if the node does not tell.
  bool is_partial_shard();
  /// The source's min-replicas-to-write, which is set; 1 if CONFIG is denied.
  uint64_t required_replicas();

  const std::string& error() const {
    return error_;
  }

private:
  core::reply ask(const redis_command& x);

  const redis_endpoint& source_;
  redis_connection connection_{source_timeout};
  std::string error_;
};

} // namespace covey::client
