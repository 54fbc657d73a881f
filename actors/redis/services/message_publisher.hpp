// Routes pub/sub messages, wake notices and changes between workers and over
// the bus.

#pragma once

#include "covey/actors/redis/base/port_workers.hpp"
#include "covey/actors/redis/services/client_tracking.hpp"
#include "covey/actors/redis/services/cluster_subscribers.hpp"
#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/actors/redis/services/key_notifications.hpp"
#include "covey/actors/redis/services/local_subscribers.hpp"
#include "covey/core/flow/gated_queue.hpp"

#include <deque>

namespace covey::redis {

/// Every message passes through the first worker, which sends it to every
/// other node and to every worker that has subscribers. All subscribers of
/// a node therefore see one order. Publishers wait for a busy node, but never
/// for a subscriber.
class pubsub_hub {
public:
  /// `is_busy` tells whether messages wait for CPU time to be written.
  pubsub_hub(redis_host& host, shared_port_state& node, uint32_t worker,
             std::function<bool()> is_busy);

  local_subscribers& subscribers() {
    return subscribers_;
  }
  core::subscription_table& subscriptions() {
    return subscribers_.table;
  }
  /// The first worker's host connects its peers and carries its frames.
  core::message_bus& bus() {
    return bus_;
  }
  core::message_streams& streams() {
    return streams_;
  }
  cluster_surveys& surveys() {
    return surveys_;
  }
  key_notifications& changes() {
    return changes_;
  }
  client_tracking& tracking() {
    return tracking_;
  }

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
  /// Delivers the wake notices of a committed operation, and publishes its
  /// messages in time slices, after those of earlier operations. Calls `then`
  /// after the last message, or immediately if there is none.
  void dispatch(uint32_t keyspace, core::operation_events events,
                std::function<void()> then);
  /// For a call from that `then`: the deliveries on this node of the
  /// operation's next message on this channel.
  int64_t take_deliveries(std::string_view channel);
  /// Continues what has been waiting. Returns false if there was nothing to do.
  bool resume();
  // Only for the first worker: the link to a peer has begun or ended a session.
  void connect(core::message_bus::peer_id id, bool has_log);
  void disconnect(core::message_bus::peer_id id);
  /// Only for the first worker. Closes the connections of this node's
  /// subscribers who may have missed something from `source`, and empties the
  /// caches of its tracking clients.
  void report_loss(core::member_index source, core::missed what);
  /// An operation may have committed messages that will never be published.
  /// Closes the connections of the subscribers of all nodes.
  void report_unknown_outcome();

  cluster_subscribers everywhere;
  /// Gets the number of connections that a `report_loss` has closed, if any.
  std::function<void(core::member_index source, int64_t count)> on_closed;

private:
  using peer_id = core::message_bus::peer_id;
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

  /// These two return false if there was nothing to do.
  bool publish_committed();
  bool read_bus();
  void publish_next_committed();
  void wake(uint32_t keyspace, const core::wake_notice& x);
  void broadcast(publication_ptr x, result_to<int64_t> done);
  /// Sends `x` to the subscribers of all workers.
  void distribute(const publication_ptr& x, result_to<int64_t> done);
  void deliver(publication_ptr x, result_to<int64_t> done);
  core::message_streams::owner stream_owner();
  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }
  void handle(peer_id from, const core::bus_record& x);
  void relay(const core::bus_record& x);

  redis_host& host_;
  local_subscribers subscribers_;
  core::message_bus bus_;
  core::message_streams streams_;
  cluster_surveys surveys_;
  key_notifications changes_;
  client_tracking tracking_;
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
  /// Messages of other nodes that some worker has yet to deliver.
  size_t relayed_bytes_ = 0;
  /// `publish_committed` is running, or waiting for a time slice.
  bool is_publishing_ = false;
  /// `read_bus` is running, or waiting for a time slice.
  bool is_reading_ = false;
  /// `report_unknown_outcome` has been called in this turn.
  bool has_unknown_outcome_ = false;
  bool has_announced_messages_ = false;
};

} // namespace covey::redis
