// Runs blocking commands such as BLPOP, as a loop of attempts at the leader.

#pragma once

#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/core/redis/pubsub/message_streams.hpp"
#include "covey/core/redis/wait_queues.hpp"

namespace covey::redis {

/// A valid command, whose keys are in one partition.
struct blocking_command {
  uint64_t client = 0;
  uint32_t keyspace = 0;
  key_group keys;
  const core::command_spec* spec = nullptr;
  std::vector<std::string> line;
  /// The command waits out a stall (`core/base/request_hold.hpp`).
  bool is_held = false;
  /// As in `keyspace_scope`.
  bool may_span = false;
};

/// An attempt that finds nothing asks the leader to report the next change of
/// its keys. Reports can be lost in a failover, so waiters also poll. A command
/// ends only while no attempt is in flight, so a timeout never loses an
/// element.
class blocking_commands {
public:
  /// `now_ms` is monotonic.
  blocking_commands(redis_host& host, core::message_streams& streams,
                    std::function<uint64_t()> now_ms)
    : host_(host), streams_(streams), now_ms_(std::move(now_ms)) {}

  /// The client runs no other command. Unless it `may_wait`, the command ends
  /// after one attempt.
  void run(blocking_command command, bool may_wait, reply_to done);
  /// For any worker. Passes the notices of a committed operation to their
  /// nodes.
  void deliver(uint32_t keyspace, std::vector<core::wake_notice> wakes);
  void wake(uint32_t keyspace, std::string_view key);
  /// Ends the client's wait with `why`. Returns false if it is not waiting.
  bool unblock(uint64_t client, core::reply why);
  void tick();

  size_t size() const {
    return waiters_.size();
  }

private:
  using waiter_id = core::wait_queues::waiter_id;
  struct waiter : blocking_command {
    reply_to done;
    uint64_t began_ms = 0;
    uint64_t deadline_ms = UINT64_MAX;
    core::reply at_deadline = core::reply::null_array();
    /// Of the last attempt; no keys until one has found nothing.
    core::block_request blocked{};
    /// The leader may be keeping a place for it.
    bool is_in_line = false;
  };

  void attempt(const core::wait_queues::attempts& ids);
  void complete(waiter_id id, client_answer& response);
  void set_deadline(waiter_id id, uint64_t deadline_ms);
  void finish(waiter_id id, core::reply x,
              std::optional<core::served_queue> served = {});

  redis_host& host_;
  core::message_streams& streams_;
  std::function<uint64_t()> now_ms_;
  core::wait_queues queues_;
  std::unordered_map<waiter_id, waiter> waiters_;
  std::unordered_map<uint64_t, waiter_id> by_client_;
  std::set<std::pair<uint64_t, waiter_id>> deadlines_;
  waiter_id last_id_ = 0;
  uint64_t next_poll_ms_ = 0;
};

} // namespace covey::redis
