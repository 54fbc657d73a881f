// Sends pub/sub messages to the subscribers of all workers and nodes.

#pragma once

#include "covey/actors/redis/services/local_subscribers.hpp"
#include "covey/core/flow/gated_queue.hpp"
#include "covey/core/redis/pubsub/message_streams.hpp"

#include <deque>

namespace covey::redis {

/// Every message passes through the first worker, which sends it to every
/// other node and to every worker that has subscribers. All subscribers of
/// a node therefore see one order. Publishers wait for a busy node, but never
/// for a subscriber.
class message_publisher {
public:
  /// `is_busy` tells whether messages wait for CPU time to be written.
  message_publisher(redis_host& host, core::message_bus& bus,
                    core::message_streams& streams,
                    local_subscribers& subscribers,
                    std::function<bool()> is_busy);

  /// Whether the peers know that a crash of this node can lose messages.
  bool has_announced_messages() const {
    return has_announced_messages_;
  }
  /// Calls `done` once `has_announced_messages` is true, possibly at once.
  void announce_messages(std::function<void()> done);
  /// `done` gets the number of deliveries on this node.
  void publish(publication x, result_to<int64_t> done);
  /// As `publish`, for the subscribers of this node. Only for the first worker.
  void publish_here(publication x, result_to<int64_t> done) {
    distribute(std::make_shared<const publication>(std::move(x)),
               std::move(done));
  }
  /// Publishes the messages of a committed operation in time slices, after
  /// those of earlier operations. Calls `then` after the last message, or
  /// immediately if there is none.
  void dispatch(uint32_t keyspace,
                std::vector<core::published_message> messages,
                std::function<void()> then);
  /// For a call from that `then`: the deliveries on this node of the
  /// operation's next message on this channel.
  int64_t take_deliveries(std::string_view channel);
  /// Continues what has been waiting. Returns false if there was nothing to do.
  bool resume();

private:
  using publication_ptr = std::shared_ptr<const publication>;
  struct committed_messages {
    uint32_t keyspace = 0;
    std::vector<core::published_message> messages;
    core::answer_charge charge;
    std::function<void()> then;
    /// The channels of the messages that have been published, and their
    /// deliveries.
    std::vector<std::pair<std::string, int64_t>> deliveries{};
    size_t delivered = 0;
    /// Where `take_deliveries` continues.
    size_t taken = 0;
  };

  /// Returns false if there was nothing to do.
  bool publish_committed();
  void publish_next_committed();
  void broadcast(publication_ptr x, result_to<int64_t> done);
  /// Sends `x` to the subscribers of all workers.
  void distribute(const publication_ptr& x, result_to<int64_t> done);
  void deliver(publication_ptr x, result_to<int64_t> done);
  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }

  redis_host& host_;
  core::message_streams& streams_;
  local_subscribers& subscribers_;
  /// Waits for room on the bus. Sessions limit their messages in flight.
  core::gated_queue broadcasts_;
  /// Waits until earlier messages have been written.
  core::gated_queue deliveries_;
  /// Replies wait for these, so a connection has at most one per partition.
  /// They count against the memory budget of clients.
  std::deque<std::shared_ptr<committed_messages>> committed_;
  /// Those whose `then` is running.
  committed_messages* replying_ = nullptr;
  size_t committed_in_flight_ = 0;
  /// `publish_committed` is running, or waiting for a time slice.
  bool is_publishing_ = false;
  bool has_announced_messages_ = false;
};

} // namespace covey::redis
