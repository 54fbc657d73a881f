// The clients of one worker that wait in a blocking command.

#pragma once

#include "covey/actors/redis/base/client_keyspace.hpp"

#include <unordered_map>

namespace covey::redis {

/// The commands of all workers run on the first, so that the node serves the
/// waiters of a key in one order.
class blocked_clients {
public:
  explicit blocked_clients(redis_host& host) : host_(host) {}

  /// The request is valid, and its client runs no other. Unless it `may_wait`,
  /// it ends after one attempt.
  void run(const redis_client& client, const core::command_spec& spec,
           std::vector<std::string> line, const key_group& keys, bool may_wait,
           reply_to done);
  /// Ends the wait of a client of this worker with `why`, now or later.
  void unblock(uint64_t client, core::reply why = core::reply::null_array());
  bool contains(uint64_t client) const {
    return clients_.count(client) != 0;
  }

private:
  struct wait_memory {
    core::answer_charge of_node;
    core::answer_charge of_user;
  };

  redis_host& host_;
  /// With the memory of their waits.
  std::unordered_map<uint64_t, wait_memory> clients_;
};

} // namespace covey::redis
