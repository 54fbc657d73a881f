// The subscribers of one worker.

#pragma once

#include "covey/actors/redis/base/client_directory.hpp"
#include "covey/actors/redis/services/cluster_subscribers.hpp"
#include "covey/core/redis/pubsub/subscription_survey.hpp"

namespace covey::redis {

struct publication {
  /// Only subscribers who may read the keyspace with this ID get the message.
  uint32_t keyspace = 0;
  core::published_message message;
  /// A notification about a key that another node leads. The clients of the
  /// cluster port get it from that node.
  bool is_foreign_event = false;
};

class local_subscribers {
public:
  local_subscribers(redis_host& host, client_directory& clients,
                    cluster_subscribers& everywhere);

  /// Returns the number of deliveries.
  int64_t deliver(const publication& x);
  /// Unless `keyspace` is empty, it covers only the subscriptions made there.
  core::reply report(const core::subscription_survey& survey,
                     std::string_view keyspace) const;

  // These two close connections after their pending output, and return how
  // many. `is_foreign`: the missed events were those of another node's leader.
  int64_t close_all();
  int64_t close_event_subscribers(bool is_foreign);

  core::subscription_table table;

private:
  int64_t close(const std::set<uint64_t>& clients, bool spares_cluster_port);
  /// core::all_keyspaces if the ID is unknown.
  std::string_view name_of(uint32_t keyspace) const;

  redis_host& host_;
  client_directory& clients_;
};

} // namespace covey::redis
