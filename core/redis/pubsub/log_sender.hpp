// Sends this node's message log to one peer.

#pragma once

#include "covey/core/redis/pubsub/message_bus.hpp"
#include "covey/core/redis/pubsub/message_log.hpp"

#include <functional>
#include <optional>

namespace covey::core {

/// The flags of a `log_request`. DO NOT CHANGE: they travel.
inline constexpr uint8_t log_request_rewinds = 1;
inline constexpr uint8_t log_request_wants_position = 2;
inline constexpr uint8_t log_request_knows_of_messages = 4;

/// The way from this node to a peer: their link, or a relay.
struct bus_route {
  message_bus& bus;
  message_bus::peer_id from = 0;
  message_bus::peer_id to = 0;
  /// `to` itself if there is a link, and nothing if there is no relay either.
  std::optional<message_bus::peer_id> first_hop;

  bool has_room() const {
    return first_hop && bus.has_room(*first_hop);
  }
  /// Returns false if the bus has not accepted the record.
  bool send(const bus_record& x) const;
};

/// What a node tells its peers about its log.
struct log_origin {
  /// Random. A port that restarts within its process begins a new run.
  uint64_t run = 1;
  /// The boot generations of the process and of the one before it.
  uint64_t boot = 0;
  uint64_t previous_boot = 0;
};

/// How far the peer has read the log. `run` identifies that log.
class log_sender {
public:
  /// Tells the peer which log this is, and where the sent entries end.
  void send_position(const bus_route& route, const log_origin& origin,
                     bool has_messages, uint64_t now_ms) const;
  /// Sends the entries for which the route has room. Returns false if there
  /// were none.
  bool
  send_entries(const bus_route& route, uint64_t run, const message_log& log,
               const std::function<bool(message_bus::peer_id)>& wants_changes);
  /// Lets the peer acknowledge the entries that it has no use for.
  void send_progress(const bus_route& route, uint64_t run);
  /// Handles a `log_request`. Returns true if the peer needs the position.
  bool receive_request(const bus_record& x, uint64_t run,
                       const message_log& log);
  /// The link or relay has changed. Nothing is sent until the peer asks again.
  void pause() {
    is_reading_ = false;
  }

  uint64_t acknowledged() const {
    return acknowledged_;
  }
  bool knows_of_messages() const {
    return knows_of_messages_;
  }

private:
  /// Sends the entry before the cursor, which stands for all unsent ones.
  void send_entry(const bus_route& route, uint64_t run,
                  std::string_view records);

  bool is_reading_ = false;
  bool knows_of_messages_ = false;
  /// The next entry to consider, and the end of those that were sent. The peer
  /// has no use for the entries between the two.
  uint64_t cursor_ = 0;
  uint64_t sent_ = 0;
  uint64_t acknowledged_ = 0;
  /// The peer started at about this time, and wants no older entry.
  uint64_t since_ms_ = 0;
};

} // namespace covey::core
