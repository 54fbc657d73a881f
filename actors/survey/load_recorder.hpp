// Turns the accounts of a node's workers into its part of `covey top` and of
// the console's charts.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/peer.pb.h"

namespace covey {

/// The surveyor owns it, so that this work is not on an event loop.
class load_recorder {
public:
  /// Once a second, takes the new samples and publishes the node's hot keys.
  void tick(const node_context& node, uint64_t now_ms);
  /// Sets `top` and `history`.
  void report(const node_context& node, uint64_t now_ms,
              wire::MemberReport& out);

private:
  core::top_window window_;
  core::load_history history_;
  uint64_t next_ms_ = 0;
};

} // namespace covey
