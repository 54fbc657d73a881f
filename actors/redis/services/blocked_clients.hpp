// The clients of one worker that wait in a blocking command.

#pragma once

#include "covey/actors/redis/services/blocking_commands.hpp"

#include <unordered_map>

namespace covey::redis {

/// The commands of all workers run on the first, so that the node serves the
/// waiters of a key in one order.
class blocked_clients {
public:
  /// `now_ms` is monotonic.
  blocked_clients(redis_host& host, std::function<uint64_t()> now_ms)
    : commands(host, std::move(now_ms)), host_(host) {}

  /// The command is valid, and its client runs no other.
  void run(redis_call& call, const key_group& keys);
  /// Ends the wait of a client of this worker with `why`, now or later.
  void unblock(uint64_t client, core::reply why = core::reply::null_array());
  bool contains(uint64_t client) const {
    return clients_.count(client) != 0;
  }

  /// Empty except on the first worker.
  blocking_commands commands;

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
