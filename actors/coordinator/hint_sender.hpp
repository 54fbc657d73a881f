// Chooses where to store hints for replicas that miss a write.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"
#include "covey/core/flow/token_bucket.hpp"

#include <vector>

namespace covey {

/// All methods take a request that is a `pending_put`.
class hint_sender {
public:
  explicit hint_sender(path_context& cx) : cx_(cx) {}

  /// Assigns a fallback to each replica that cannot take the write now. False
  /// if the consistency level cannot be reached.
  bool assign_fallbacks(pending_request& r) const;
  /// Stores a hint for `replica` at `place`, which may be put_core::here.
  void send(const pending_request& r, uint8_t replica, uint8_t place);
  /// Stores hints for replicas that have failed or become slow since the start.
  void cover_missing(pending_request& r);
  /// Marks the slot for repair where neither write nor hint has succeeded.
  void mark_unsettled(const pending_request& r);

private:
  bool assign(pending_request& r, core::home_set avoided) const;
  /// put_core::here if no fallback is left.
  uint8_t pick_fallback(const pending_request& r, uint8_t replica) const;
  /// Whether a hint at `place` counts towards the level instead of `replica`.
  bool counts(const pending_request& r, uint8_t replica, uint8_t place) const;
  bool take_slow_hint(core::member_index m);
  /// Queues an operation about the member at `place`, for `to`.
  replica_op& enqueue(core::member_index to, const pending_request& r,
                      uint8_t place, op_purpose::type why);

  path_context& cx_;
  /// By member: limits the hints for a replica that is up but slow.
  std::vector<core::token_bucket> slow_hints_;
};

} // namespace covey
