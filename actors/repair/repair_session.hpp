// An anti-entropy session that this node has started.

#pragma once

#include "covey/actors/repair/repair_context.hpp"
#include "covey/core/leaderless/repair/repair_schedule.hpp"

namespace covey {

/// Sends the questions of a core::exchange, and copies the records that differ.
class repair_session {
public:
  /// Asks the peer to accept the session.
  repair_session(repair_context& cx, uint64_t number, core::repair_task work);

  /// Takes the peer's response of `bytes`. An error must end the session.
  errc take(exchange_answer& in, size_t bytes);
  void take(replica_answers& in);
  /// False if the peer has not accepted the session in time.
  bool tick();
  /// Sends what the limits allow. Requires `exchange`.
  void pump(const std::function<void(const core::exchange_question&)>& ask_own);
  /// Records slots as in sync, and returns the `wall_us` as of which they are.
  uint64_t note_equal(const core::equal_slots& found);
  void tell_equal(const core::equal_slots& found, bool over);
  /// Tells the peer that the session has ended.
  void finish(bool complete);
  void add_progress(wire::RepairReply& out) const;

  const uint64_t id;
  const core::repair_task task;
  tree_scope scope;
  uint64_t began_ms;
  /// Set once the peer has accepted.
  std::optional<core::exchange> exchange;

private:
  /// A record on its way from one replica to the other.
  struct transfer : core::exchange_repair {
    uint64_t asked_ms = 0;
    /// For the read and the write together, so that no old record is written.
    uint64_t deadline_us = 0;
    /// 0 until the record has been read.
    uint64_t bytes = 0;
  };
  using transfers = std::map<uint64_t, transfer>;

  errc start(const exchange_answer& in);
  void read(core::exchange_repair what);
  void write(transfer& x, replica_answer& record);
  void send(core::side to, const transfer& x, replica_op op);
  void close(transfers::iterator i, bool durable, bool refused = false);

  repair_context& cx_;
  uint64_t began_us_ = 0;
  /// By operation ID.
  transfers transfers_;
  uint64_t bytes_in_flight_ = 0;
  uint64_t sent_ = 0;
  uint64_t fetched_ = 0;
  uint64_t bytes_ = 0;
};

} // namespace covey
