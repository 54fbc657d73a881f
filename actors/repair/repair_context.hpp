// The services that the parts of the anti-entropy actor share.

#pragma once

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/repair/anti_entropy.hpp"
#include "covey/actors/repair/tree_reader.hpp"
#include "covey/core/flow/token_bucket.hpp"
#include "covey/messages/burst.hpp"

namespace covey {

struct repair_context : core::repair_view {
  uint64_t now_ms() const {
    return clock_ms(self->clock());
  }
  void see(liveness_ptr next) {
    liveness = std::move(next);
    unhealthy = full = {};
    for (core::member_index m = 0; m < liveness->members.size(); ++m) {
      if (liveness->state_of(m) != core::health::up || liveness->stalled(m))
        unhealthy.insert(m);
      if (liveness->disk_full(m))
        full.insert(m);
    }
  }
  /// Drops the message if the peer is not connected.
  void send(core::member_index to, frame_kind kind, std::string message) {
    if (!links[to])
      return;
    budget.take(message.size());
    node->worker.counters.exchange_bytes += message.size();
    self->send(links[to], exchange_frame{to, kind, std::move(message)});
  }

  const anti_entropy_actor::pointer self;
  const anti_entropy_config config;
  const node_context_ptr node;
  const anti_entropy_collaborators with;
  liveness_ptr liveness = std::make_shared<core::liveness_view>();
  core::token_bucket budget{config.bytes_per_s};
  /// By member; null unless `connected`.
  std::vector<exchange_link_actor> links{};
  /// Peers whose different Merkle tree format has been logged.
  std::set<core::member_index> incompatible{};
  uint64_t last_op = 0;
};

} // namespace covey
