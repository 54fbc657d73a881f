// The epoch keeper's links, and the exchange of decided epochs over them.

#pragma once

#include "covey/actors/cluster/epoch_store.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/epoch_frames.hpp"

namespace covey {

/// Messages to a member that is not connected are dropped.
class epoch_peers {
public:
  epoch_peers(const keeper_context& cx, epoch_store& store)
    : cx_(cx), store_(store) {}

  /// A null `link` means that the connection is lost.
  void set_link(core::member_index m, const gossip_link_actor& link);
  /// No member from this index on has a link.
  size_t size() const {
    return links_.size();
  }
  bool is_connected(size_t m) const {
    return m < links_.size() && links_[m] != nullptr;
  }
  bool may_send_deltas() const;
  void send(core::member_index to, frame_kind kind, std::string message) const;
  /// A member with a newer epoch responds with that epoch.
  void send_id(core::member_index to) const;
  void send_epoch(core::member_index to) const;
  /// For a member in the previous epoch. Falls back to `send_epoch`.
  void send_delta(core::member_index to) const;
  /// Commits a newer epoch, and responds to a peer that is ahead or behind.
  void receive(core::member_index from, const epoch_word& in);
  void on_adopted(const core::epoch& before);
  void tick();

private:
  /// Asks the next `count` connected peers for a newer epoch.
  void poll(size_t count);

  const keeper_context& cx_;
  epoch_store& store_;
  /// By member.
  std::vector<gossip_link_actor> links_;
  /// The peer that sent the epoch that is being saved.
  std::optional<core::member_index> sender_;
  /// The message of `send_delta`; empty until an epoch is adopted.
  std::string delta_;
  uint64_t next_poll_ms_ = 0;
  size_t last_polled_ = 0;
  uint64_t epochs_missed_ = 0;
};

} // namespace covey
