// Delivers the messages and changes of each node to all others, or reports that
// some are lost (docs/internals/design/message-streams.md).

#pragma once

#include "covey/core/redis/pubsub/log_sender.hpp"

namespace covey::core {

/// What a node may have missed.
enum class missed : uint8_t { changes, messages_and_changes };

/// Each node appends to its own log, and reads the log of every peer, exactly
/// once and in order. A reader asks again for the entries that it has not got,
/// so a stream outlasts the sessions of a link. Without a link, it asks through
/// another peer, the *relay*. A *run* is the lifetime of one log. All times are
/// monotonic.
class message_streams {
public:
  using peer_id = message_bus::peer_id;

  /// A peer that is out of reach for this long counts as a loss.
  static constexpr uint64_t patience_ms = 10'000;
  /// Between acknowledgements, and between requests through a relay.
  static constexpr uint64_t request_interval_ms = 250;
  /// A peer without a link is out of reach after this long without a record.
  static constexpr uint64_t silence_ms = 1'000;
  /// How long the first message of a run waits for the peers.
  static constexpr uint64_t max_announcement_ms = 250;

  struct gossip_report {
    /// The member has not been marked down.
    bool may_run = false;
    bool has_port = false;
  };
  struct owner {
    /// Gets a peer's entries, and the records that it sent through a relay.
    std::function<void(peer_id, const bus_record&)> deliver;
    std::function<void(peer_id, missed)> report_loss;
    std::function<bool(peer_id)> wants_changes;
  };

  message_streams(message_bus& bus, owner with)
    : bus_(bus), owner_(std::move(with)) {}

  /// Must be called before any peer is known.
  void start(peer_id self, const log_origin& origin, uint64_t now_ms);

  /// Call periodically for each other member.
  void note_member(peer_id id, gossip_report report, uint64_t now_ms);
  void remove_member(peer_id id);
  /// Whether the member's address refuses connections.
  void note_refusal(peer_id id, bool is_refused);
  /// A session of the bus has begun. Nodes of release 0.6 have no log.
  void connect(peer_id id, bool has_log, uint64_t now_ms);
  void disconnect(peer_id id);

  /// The peers with a link, or that have responded through a relay just now.
  std::vector<peer_id> reachable_peers(uint64_t now_ms) const;
  bool reaches(peer_id id, uint64_t now_ms) const;
  /// Whether the peer has been out of reach for longer than `patience_ms`.
  bool has_given_up(peer_id id, uint64_t now_ms) const;
  /// False for a node of release 0.6.
  bool has_log(peer_id id) const;
  /// As of the last `note_member`.
  bool may_run(peer_id id) const;

  /// Tells the peers that a crash of this node can lose messages from now on.
  /// Call it before each message, which must then wait for `may_publish`.
  void announce_messages(uint64_t now_ms);
  bool may_publish() const {
    return !announcement_end_ms_;
  }
  /// Sends a message to all peers, also to those without a log.
  void broadcast(const bus_record& x, uint64_t now_ms);
  /// Sends a record to the peers that read the log.
  void append(const bus_record& x, uint64_t now_ms);
  /// Whether every peer with a link has acknowledged the whole log.
  bool is_acknowledged() const;
  /// Sends a record outside the log, if necessary through a relay. It can be
  /// lost.
  bool send(peer_id to, const bus_record& x);

  /// For the kinds `log_entry`, `log_position`, `log_request` and `relayed`.
  void handle(peer_id from, const bus_record& x, uint64_t now_ms);
  /// Sends the entries for which the bus has room. Call it at the end of each
  /// turn. Returns false if there were none.
  bool flush();
  void tick(uint64_t now_ms);

private:
  /// How far this node has read a peer's log.
  struct reading {
    /// 0: not known.
    uint64_t run = 0;
    uint64_t next = 0;
    /// When this node started, by the peer's clock.
    uint64_t since_ms = 0;
    /// If the run ended now, entries could be lost. That is not so after an
    /// entry `log_end`, or once the end of the run has been reported.
    bool is_open = false;
    bool has_messages = false;
    bool has_gap = false;
    /// Since the last request.
    bool has_advanced = false;
    size_t unacknowledged_bytes = 0;
  };
  struct peer {
    log_sender out;
    reading in;
    uint64_t previous_run = 0;
    /// The boot generation of the last run that was read. 0: not known.
    uint64_t boot = 0;
    bool has_link = false;
    bool has_log = true;
    /// The link is known to lead to the run of `in`.
    bool is_identified = false;
    gossip_report gossip;
    bool is_refused = false;
    std::optional<peer_id> relay;
    /// The last time with a link or a record.
    std::optional<uint64_t> heard_ms;
    /// `patience_ms` counts from here.
    uint64_t waiting_since_ms = 0;
    /// The present silence has been reported.
    bool is_overdue = false;
    uint64_t next_request_ms = 0;

    bool may_have_entries() const {
      return gossip.may_run && gossip.has_port;
    }
    void note_contact(uint64_t now_ms) {
      heard_ms = waiting_since_ms = now_ms;
      is_overdue = false;
    }
  };

  bus_route route_to(peer_id id, const peer& to);
  void handle_relayed(peer_id from, const bus_record& x, uint64_t now_ms);
  void receive(peer_id id, peer& from, const bus_record& x, uint64_t now_ms);
  void check_announcement(uint64_t now_ms);

  void send_request(peer_id id, peer& to, uint64_t now_ms);
  void receive_position(peer_id id, peer& from, const bus_record& x,
                        uint64_t now_ms);
  void receive_entry(peer_id id, peer& from, const bus_record& x,
                     uint64_t now_ms);
  void choose_relay(peer_id id, peer& to) const;
  void watch_unlinked(peer_id id, peer& x, uint64_t now_ms);
  void end_run(peer_id id, peer& x, uint64_t now_ms);

  message_bus& bus_;
  owner owner_;
  message_log log_;
  std::map<peer_id, peer> peers_;
  peer_id self_ = 0;
  log_origin origin_;
  uint64_t started_ms_ = 0;
  bool has_messages_ = false;
  std::optional<uint64_t> announcement_end_ms_;
  /// The last tick, and the last one that came after a pause of this node.
  uint64_t tick_ms_ = 0;
  std::optional<uint64_t> resumed_ms_;
};

} // namespace covey::core
