// Serves the anti-entropy sessions that peers have started.

#pragma once

#include "covey/actors/repair/purge_driver.hpp"
#include "covey/actors/repair/repair_context.hpp"

namespace covey {

/// A peer has at most one session; starting another replaces it.
class repair_responder {
public:
  repair_responder(repair_context& cx, purge_driver& purge)
    : cx_(cx), purge_(purge) {}

  void take(core::member_index from, const exchange_ask& in);
  /// Records the slots that the peer found in sync. True if its session ended.
  bool take(core::member_index from, const exchange_end& in);
  /// Drops the sessions that have timed out.
  void tick();
  void drop(core::member_index peer) {
    sessions_.erase(peer);
  }
  void drop_all() {
    sessions_.clear();
  }

private:
  struct session {
    uint64_t id = 0;
    tree_scope scope;
    /// A handoff: the peer does not replicate these slots.
    bool gives = false;
    /// Precedes every read of the session, on both nodes.
    uint64_t began_us = 0;
    uint64_t heard_ms = 0;
    uint32_t open = 0;
  };

  /// Null unless `id` is the peer's current session.
  session* find(core::member_index peer, uint64_t id);
  errc accept(core::member_index from, const exchange_ask& in);
  /// Responds later, unless it returns an error.
  errc read(core::member_index from, const exchange_ask& in);
  void respond(core::member_index to, uint64_t id, errc code,
               core::exchange_answer answer);

  repair_context& cx_;
  purge_driver& purge_;
  std::map<core::member_index, session> sessions_;
};

} // namespace covey
