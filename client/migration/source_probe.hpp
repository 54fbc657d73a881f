// Asks the source of an import for its state, on a connection of its own.

#pragma once

#include "covey/client/migration/redis_connection.hpp"
#include "covey/core/redis/migration/cluster_layout.hpp"
#include "covey/core/redis/migration/source_status.hpp"

namespace covey::client {

/// Long enough for Redis's PING to its replicas, every 10 s by default.
inline constexpr std::chrono::seconds source_timeout{60};

class source_probe {
public:
  /// Connects at the first use.
  source_probe(redis_endpoint source, std::chrono::seconds timeout)
    : source_(std::move(source)), connection_(timeout) {}

  const redis_endpoint& endpoint() const {
    return source_;
  }
  /// Turns to another node of the same cluster.
  void move_to(const core::migration::cluster_node& node);

  /// Nothing if the source does not tell; `error` then has the reason.
  std::optional<core::migration::source_status> status();
  /// Empty if the source does not tell; `error` then has the reason.
  core::migration::cluster_nodes nodes();
  /// Nothing if CONFIG is denied.
  std::optional<std::string> setting(const std::string& name);
  /// For a command that concerns no key.
  core::reply ask(const redis_command& x);
  /// Runs commands on keys, on the connection that `status` has opened.
  std::vector<core::reply> read(uint64_t database,
                                const std::vector<redis_command>& commands);
  /// The source's min-replicas-to-write, which is set; 1 if CONFIG is denied.
  uint64_t required_replicas();

  const std::string& error() const {
    return error_;
  }

private:
  redis_endpoint source_;
  redis_connection connection_;
  uint64_t selected_ = 0;
  std::string error_;
};

} // namespace covey::client
