// Writes that another node must coordinate.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"

#include <optional>

namespace covey {

/// Used if this node is not a replica of the key, or if its disk is full.
class forward_path {
public:
  explicit forward_path(path_context& cx) : cx_(cx) {}

  /// Consumes `op`.
  next_step start(pending_request& r, client_op& op);
  next_step on_response(pending_request& r, const ticket& sent,
                        const replica_answer& a);
  /// Also tries the next candidate, because the earlier ones are silent.
  next_step hedge(pending_request& r);
  /// Whether a replica may be executing a write that must not be repeated.
  bool must_await_response(const pending_request& r) const;

private:
  /// Adds the candidates that it has considered to `tried`.
  std::optional<uint8_t> next_candidate(const pending_request& r,
                                        core::home_set& tried) const;
  /// The time after which the receiver must not start the write, because the
  /// next candidate gets it then.
  uint64_t start_limit_us(const pending_request& r) const;
  next_step send_to(pending_request& r, uint8_t place);

  path_context& cx_;
};

} // namespace covey
