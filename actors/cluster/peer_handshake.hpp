// Builds and checks the hello and the welcome that begin a peer link's session.

#pragma once

#include "covey/actors/cluster/link_context.hpp"

namespace covey {

class peer_handshake {
public:
  struct verdict {
    /// Empty if the session may begin.
    std::string error;
    /// The error is harmless: an epoch or an address was out of date.
    bool is_expected = false;
    /// The peer's refusal carries an epoch for this node's keeper.
    bool has_epoch = false;
    /// As the result of `detect_data_loss`.
    bool has_lost_data = false;
  };

  explicit peer_handshake(const link_context& cx) : cx_(cx) {}

  wire::PeerHello hello(uint64_t session) const;
  wire::PeerWelcome welcome(uint64_t session) const;
  wire::PeerWelcome refusal(uint64_t session, errc code,
                            const std::string& text) const;
  /// Returns the reason to refuse the peer, or an empty string.
  std::string check(const wire::PeerHello& in) const;
  /// `dialled` is the address from which the welcome came.
  verdict check(const wire::PeerWelcome& in,
                const core::member_address& dialled);
  /// Returns the reason to refuse a peer whose program has this feature level,
  /// or an empty string.
  std::string check_version(uint32_t newest_version) const;
  /// Records the boot generations in a hello or welcome. Returns true if the
  /// peer has seen more of this node than its disk holds; the shards then need
  /// new incarnations, because they would repeat dots.
  template <class Message>
  bool detect_data_loss(const Message& in) const;
  /// The last welcome said that the peer lacks this node's epoch, so the next
  /// hello carries the epoch.
  bool is_peer_behind() const {
    return is_peer_behind_;
  }

private:
  std::string check_epoch(const wire::PeerHello& in) const;
  std::string check_process(uint32_t protocol, uint64_t run,
                            handshake_versions versions) const;

  const link_context& cx_;
  bool is_peer_behind_ = false;
};

} // namespace covey
