// Carries records between the Redis gateways of a cluster
// (docs/internals/format/messages.md).

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// DO NOT REORDER: the numbers travel.
enum class bus_kind : uint8_t {
  message = 1,
  shard_message = 2,
  wake = 3,
  query = 4,
  response = 5,
  change_interest = 6,
  key_changes = 7,
  // Release 0.5 ignores the rest.
  subscribers = 8,
  subscribers_seen = 9,
  cluster_port = 10,
  invalidation = 11,
  broken_redirect = 12,
  // Release 0.6 ignores the rest.
  log_entry = 13,
  log_position = 14,
  log_request = 15,
  relayed = 16,
  // These occur only inside a `log_entry`.
  logged_changes = 17,
  log_loss = 18,
  log_end = 19,
};

struct bus_record {
  bus_kind kind{};
  /// The keyspace of a message or wake notice, or the ID of a query. Older
  /// versions send 0 with a message.
  uint64_t number = 0;
  /// A channel, a key, or the keyspace to which a query is restricted.
  std::string_view name;
  std::string_view body;
};

void write_bus_record(const bus_record& x, std::string& to);
/// Removes the first record from `bytes`. The result points into its buffer.
std::optional<bus_record> take_bus_record(std::string_view& bytes);

/// Records reach a peer in order and at most once. They are lost if its link
/// goes down or its queue is full. A peer acknowledges what it has consumed,
/// which bounds its inbox and the delay of other traffic on the link.
class message_bus {
public:
  using peer_id = uint16_t;
  struct frame {
    peer_id peer = 0;
    std::string bytes;
  };

  /// These limits are per peer, and one record may exceed them.
  static constexpr size_t window_bytes = 1 << 20;
  static constexpr size_t congested_bytes = 2 << 20;
  static constexpr size_t max_queued_bytes = 32 << 20;
  /// A peer whose window stays full for this long no longer holds up senders.
  static constexpr uint64_t stall_ms = 1'000;

  /// A new session of the link has begun.
  void connect(peer_id id) {
    peers_[id] = {};
  }
  void disconnect(peer_id id) {
    peers_.erase(id);
  }
  std::vector<peer_id> peers() const;

  /// Returns false if the record was discarded.
  bool send(peer_id to, const bus_record& x);
  /// Whether the peer is connected, and its queue is not congested.
  bool has_room(peer_id to) const;
  /// Whether senders that can wait should do so.
  bool is_congested() const;
  /// Records that were discarded for a full queue since the last call.
  uint64_t take_dropped();
  /// Call after every change, and periodically.
  std::vector<frame> take_frames(uint64_t now_ms);

  void receive(peer_id from, std::string bytes);
  bool has_input() const {
    return !inbox_.empty();
  }
  /// Passes the next record, if any, to `f`. Requires `has_input`.
  void consume(const std::function<void(peer_id, const bus_record&)>& f);

private:
  /// Positions count the bytes of records since the session began.
  struct peer {
    std::deque<std::string> batches;
    size_t queued = 0;
    uint64_t sent = 0;
    uint64_t acknowledged = 0;
    uint64_t progress_ms = 0;
    bool is_stalled = false;
    uint64_t received = 0;
    uint64_t consumed = 0;
    uint64_t reported = 0;
  };
  struct input {
    peer_id from = 0;
    uint64_t end_position = 0;
    std::string bytes;
    size_t offset = 0;
  };

  static std::string make_frame(peer& to, std::string_view records);

  std::map<peer_id, peer> peers_;
  std::deque<input> inbox_;
  uint64_t dropped_ = 0;
};

} // namespace covey::core
