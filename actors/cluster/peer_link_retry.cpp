// The peer link's part while there is no session: who dials, and what is to be
// learnt from silence and refusals.

#include "covey/actors/cluster/peer_link.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Name resolution has no time limit. A shorter timeout would let the probes of
/// one link pile up.
constexpr auto knock_timeout = std::chrono::minutes(10);

} // namespace

void peer_link_state::retry(uint64_t now) {
  // The peer may not know yet where this node is now.
  auto moved
    = !node->cluster.addresses.moved(node->self, view->epoch()).empty();
  auto patience = moved ? config.neglect_ms / 5 : config.neglect_ms;
  auto neglected
    = neglected_since_ms_ != 0 && now >= neglected_since_ms_ + patience;
  if (is_replaced()) {
    // Whoever answers at its address is another.
    next_attempt_ms_ = now + config.retry_max_ms;
    self->send(with.gossiper, refused_atom::value, config.peer, true);
  } else if (dials() || neglected) {
    dial();
  } else {
    // It is the peer's to dial; whether it can is worth knowing.
    next_attempt_ms_ = now + next_retry_delay_ms();
    knock();
  }
}

bool peer_link_state::is_replaced() const {
  if (peer().state != core::member_state::leaving)
    return false;
  const auto& all = view->epoch().members;
  return std::any_of(all.begin(), all.end(), [this](const core::member& x) {
    return x.state == core::member_state::joining && x.port == peer().port
           && x.host == peer().host;
  });
}

void peer_link_state::knock() {
  if (knocking_)
    return;
  knocking_ = true;
  auto where = node->cluster.addresses.of(config.peer, view->epoch()).front();
  self
    ->request(with.knocker, knock_timeout, knock_atom::value, where.host,
              where.port)
    .then(
      [this](bool refused) {
        knocking_ = false;
        if (phase_ == phase::up)
          return;
        if (refused)
          neglected_since_ms_ = 0;
        else if (neglected_since_ms_ == 0)
          neglected_since_ms_ = now_ms();
        self->send(with.gossiper, refused_atom::value, config.peer, refused);
      },
      [this](const caf::error&) {
        knocking_ = false;
      });
}

void peer_link_state::learn(const wire::PeerWelcome& in) {
  if (auto next = core::decode_epoch(in.epoch()))
    self->send(with.keeper,
               gossip_frame{config.peer, frame_kind::epoch_word,
                            serialize(epoch_word{next->id, in.epoch(),
                                                 history_of(in.history())})});
}

} // namespace covey
