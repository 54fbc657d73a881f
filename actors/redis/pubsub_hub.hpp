// Delivers pub/sub messages and wake notices, on this node and over the bus.

#pragma once

#include "covey/actors/redis/redis_host.hpp"
#include "covey/core/flow/output_queue.hpp"
#include "covey/core/pubsub/message_bus.hpp"
#include "covey/core/pubsub/subscription_survey.hpp"

#include <deque>

namespace covey::redis {

/// Every message goes to every connected node, so subscriptions are local.
/// Publishers wait for a busy node, but never for a subscriber.
class pubsub_hub {
public:
  /// `max_backlog_bytes` limits the unsent messages of all subscribers.
  /// `is_busy` tells whether messages wait for CPU time to be written.
  pubsub_hub(redis_host& host, uint64_t max_backlog_bytes,
             std::function<bool()> is_busy)
    : host_(host),
      budget_(std::make_shared<core::answer_budget>(max_backlog_bytes)),
      is_busy_(std::move(is_busy)) {}

  core::subscription_table& subscriptions() {
    return subscriptions_;
  }
  /// The host connects its peers and carries its frames.
  core::message_bus& bus() {
    return bus_;
  }
  /// An empty charge against the budget of unsent messages.
  core::answer_charge charge() const {
    return {budget_, 0};
  }
  uint64_t backlog_bytes() const {
    return budget_->held();
  }

  /// Only subscribers who may read the keyspace with that ID get the message.
  /// Returns the number of deliveries on this node.
  int64_t publish(uint32_t keyspace, std::string_view channel,
                  std::string_view payload, bool is_sharded);
  /// What `publish` would return.
  int64_t count_receivers(uint32_t keyspace, std::string_view channel,
                          bool is_sharded) const;
  /// Delivers the wake notices of a committed operation, and publishes its
  /// messages in time slices, after those of earlier operations. Calls `then`
  /// after the last message, or immediately if there is none.
  void dispatch(uint32_t keyspace, core::operation_events events,
                std::function<void()> then);
  /// Runs PUBSUB. Replies immediately unless it `asks_peers`. Unless
  /// `keyspace` is empty, it covers only the subscriptions made there.
  void survey(std::vector<std::string> line, std::string_view keyspace,
              bool asks_peers, reply_to done);

  /// Whether PUBLISH should wait.
  bool is_congested() const {
    return is_busy_() || bus_.is_congested();
  }
  /// Calls `f` once the congestion has ended.
  void when_ready(std::function<void()> f) {
    waiting_.push_back(std::move(f));
  }
  /// Continues what has been waiting. Returns false if there was nothing to do.
  bool resume();
  void tick();

private:
  using peer_id = core::message_bus::peer_id;
  struct open_survey {
    core::subscription_survey survey;
    std::set<peer_id> awaited;
    uint64_t deadline_us = 0;
    reply_to done;
  };
  struct committed_messages {
    uint32_t keyspace = 0;
    std::vector<core::published_message> messages;
    size_t next = 0;
    core::answer_charge charge;
    std::function<void()> then;
  };

  void publish_committed();
  /// core::all_keyspaces if the ID is unknown.
  std::string_view name_of(uint32_t keyspace) const;
  core::reply report(const core::subscription_survey& survey,
                     std::string_view keyspace) const;
  int64_t deliver(uint32_t keyspace, std::string_view channel,
                  std::string_view payload, bool is_sharded);
  void drop_slowest();
  void read_bus();
  void handle(peer_id from, const core::bus_record& x);
  void finish_survey(uint64_t id);

  redis_host& host_;
  std::shared_ptr<core::answer_budget> budget_;
  std::function<bool()> is_busy_;
  core::subscription_table subscriptions_;
  core::message_bus bus_;
  std::vector<std::function<void()>> waiting_;
  /// Replies wait for these, so a connection has at most one per partition.
  /// They count against the memory budget of clients.
  std::deque<committed_messages> committed_;
  /// `publish_committed` is running, or waiting for a time slice.
  bool is_publishing_ = false;
  std::unordered_map<uint64_t, open_survey> surveys_;
  /// `read_bus` is running, or waiting for a time slice.
  bool is_reading_ = false;
};

} // namespace covey::redis
