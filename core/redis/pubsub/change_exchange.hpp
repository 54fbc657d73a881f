// Sends the changes of keys from leaders to the nodes that want them
// (docs/internals/design/ports.md).

#pragma once

#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/pubsub/message_streams.hpp"

namespace covey::core {

/// Each node tells its peers whether it wants changes. It then gets them from
/// each peer's log, and numbered heartbeats that tell it that the peer records
/// them. With a node of release 0.6, the changes travel in those numbered
/// records instead. Nothing is sent until a node of the cluster wants changes.
/// All times are monotonic.
class change_exchange {
public:
  using peer_id = message_bus::peer_id;

  static constexpr uint64_t heartbeat_ms = 500;
  /// A peer that sends nothing for this long does not report its changes.
  static constexpr uint64_t silence_ms = 2'000;

  explicit change_exchange(message_streams& streams) : streams_(streams) {}

  const notification_flags& flags() const {
    return flags_;
  }
  /// Sets this node's flags, which apply until any node calls `share_flags`.
  void configure(notification_flags x) {
    flags_ = x;
  }
  /// Sets the flags of all nodes. The call with the latest date wins.
  void share_flags(notification_flags x, uint64_t date_ms);
  void set_tracking(bool has_clients);
  bool wants_changes() const {
    return tracks_ || flags_.is_active();
  }
  /// Whether this node's leaders must record their changes.
  bool must_record() const;
  /// Whether the peer gets the changes of this node's leaders.
  bool sends_to(peer_id id) const;

  void connect(peer_id id);
  /// Also finds the peers behind relays, and forgets those that are gone.
  void tick(uint64_t now_ms);

  /// Passes on what a leader of this node has committed.
  void send(uint32_t keyspace, std::string_view changes, uint64_t now_ms);
  /// Changes of this node's leaders were lost. `loss` is the encoded change
  /// that says so.
  void report_loss(std::string_view loss, uint64_t now_ms);

  void receive_interest(peer_id from, const bus_record& x);
  /// Returns false if changes before this record may be missing.
  bool receive_changes(peer_id from, const bus_record& x, uint64_t now_ms);
  /// The keyspace of a record of changes.
  static uint32_t keyspace_of(const bus_record& x);
  bool is_reporting(peer_id id, uint64_t now_ms) const;
  /// Whether every reachable peer has the shared flags, and reports its changes
  /// if this node wants them.
  bool is_settled(uint64_t now_ms) const;

private:
  struct peer {
    bool wants_changes = false;
    uint64_t flags_stamp = 0;
    uint64_t sent = 0;
    uint64_t received = 0;
    std::optional<uint64_t> heard_ms;
  };

  bool sends_to(const peer& x) const;
  void announce(peer_id to);
  void announce_to_all();
  void send_heartbeats();
  void send_record(peer_id to, uint32_t keyspace, std::string_view changes);

  message_streams& streams_;
  std::map<peer_id, peer> peers_;
  notification_flags flags_;
  /// 0: the flags are not shared.
  uint64_t flags_stamp_ = 0;
  uint64_t next_heartbeat_ms_ = 0;
  bool tracks_ = false;
  bool has_announced_ = false;
};

} // namespace covey::core
