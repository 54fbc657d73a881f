// Tells the other nodes how many subscribers this one has
// (docs/internals/design/ports.md).

#pragma once

#include "covey/core/redis/pubsub/message_bus.hpp"

#include <optional>

namespace covey::core {

/// Each change of a group's count gets the next *version*. A peer is sent the
/// counts that are newer than the version that it has acknowledged, one record
/// at a time, so a lost record or a restart needs no other repair. Nothing is
/// sent while no count changes. All times are monotonic.
class subscriber_exchange {
public:
  using peer_id = message_bus::peer_id;
  /// Gets each change in the sum of the peers' counts.
  using observer = std::function<void(std::string_view group, int64_t change)>;

  /// `is_known` ignores a peer that takes longer to acknowledge.
  static constexpr uint64_t patience_ms = 250;
  static constexpr uint64_t resend_ms = 1'000;

  subscriber_exchange(message_bus& bus, observer on_change)
    : bus_(bus), on_change_(std::move(on_change)) {}

  /// This node's subscribers in a `subscriber_group` have changed.
  void add(const std::string& group, int64_t change);
  uint64_t version() const {
    return version_;
  }
  /// Whether each awaited peer has this version.
  bool is_known(uint64_t wanted, uint64_t now_ms) const;

  void connect(peer_id id, bool is_awaited);
  void disconnect(peer_id id);
  void handle(peer_id from, const bus_record& x);
  /// Call after every change, and periodically. False if nothing was sent.
  bool send(uint64_t now_ms);

private:
  struct own_group {
    int64_t count = 0;
    uint64_t version = 0;
  };
  using group_map = std::map<std::string, own_group>;
  struct peer {
    bool is_awaited = false;
    /// Empty for a node of an earlier release.
    std::optional<uint64_t> acknowledged{};
    /// When the record without acknowledgement was first sent, and last.
    std::optional<uint64_t> unanswered_ms{};
    uint64_t sent_ms = 0;
    uint64_t received = 0;
    std::map<std::string, int64_t, std::less<>> counts{};
  };

  void send_counts(peer_id to, uint64_t after);
  void receive_counts(peer& from, const bus_record& x);
  void forget_counts(peer& x);
  void forget_empty_groups();

  message_bus& bus_;
  observer on_change_;
  uint64_t version_ = 0;
  group_map own_;
  std::map<uint64_t, group_map::iterator> by_version_;
  /// The versions at which groups became empty. Such a group stays until all
  /// peers know.
  std::deque<uint64_t> emptied_;
  std::map<peer_id, peer> peers_;
};

} // namespace covey::core
