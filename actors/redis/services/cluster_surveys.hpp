// Asks all other nodes, for PUBSUB, CLIENT, SCRIPT and FUNCTION.

#pragma once

#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/pubsub/message_bus.hpp"

#include <set>

namespace covey::redis {

/// Only the worker that has the bus uses it.
class cluster_surveys {
public:
  using peer_id = core::message_bus::peer_id;

  struct query {
    peer_id from = 0;
    std::vector<std::string> line;
    std::string keyspace;
  };
  /// Passes this node's reply to the function, now or later.
  using answer_function = std::function<void(const query&, reply_to)>;

  cluster_surveys(redis_host& host, core::message_bus& bus,
                  answer_function answer)
    : host_(host), bus_(bus), answer_(std::move(answer)) {}

  port_workers& workers() const {
    return host_.workers();
  }
  /// Passes each peer's reply for `line` to `add`. Calls `done` after the last
  /// one, or after a second. With `wait_for_all_us`, that is the timeout, and a
  /// member that is not connected counts as a peer that does not reply.
  void ask_peers(const std::vector<std::string>& line,
                 const std::string& keyspace, reply_to add,
                 std::function<void()> done, uint64_t wait_for_all_us = 0);
  void handle_query(peer_id from, const core::bus_record& x);
  void handle_response(peer_id from, const core::bus_record& x);
  /// Whether a peer's query waits for the other workers.
  bool is_responding() const {
    return is_responding_;
  }
  void tick();

private:
  struct open_survey {
    std::set<peer_id> awaited;
    uint64_t deadline_us = 0;
    reply_to add;
    std::function<void()> done;
  };

  void finish(uint64_t id);

  redis_host& host_;
  core::message_bus& bus_;
  answer_function answer_;
  std::unordered_map<uint64_t, open_survey> surveys_;
  bool is_responding_ = false;
};

/// For any worker. Passes the first reply of a peer that is an array with items
/// to `done`, or else nil.
void find_at_peers(redis_host& host, std::vector<std::string> line,
                   reply_to done);
/// For any worker. Sends `line` as `cluster_surveys::ask_peers` does, and
/// tells `done` whether any reply was an array with items.
void tell_peers(redis_host& host, std::vector<std::string> line,
                uint64_t wait_for_all_us, result_to<bool> done);

} // namespace covey::redis
