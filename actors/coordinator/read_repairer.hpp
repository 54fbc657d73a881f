// Writes the result of a get back to replicas that lack it.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"
#include "covey/actors/coordinator/repairs_in_flight.hpp"

#include <vector>

namespace covey {

/// Gets that need the same repair share one write.
class read_repairer {
public:
  read_repairer(path_context& cx, request_table<pending_request>& requests)
    : cx_(cx), requests_(requests),
      in_flight_(cx.config.max_background_repairs) {}

  /// `awaited`: the client waits for the repair, so it must not be dropped.
  void repair(pending_request& r, uint8_t place, bool awaited);
  /// Ends a repair, and returns the other gets that were waiting for it.
  std::vector<ticket> finish(const pending_request& r, const ticket& sent);
  /// Gets that wait for repairs of `r` send their own instead.
  void abandon(const pending_request& r);
  /// Sends the result to replicas that refused the read after a disk loss.
  void refill(const pending_request& r);

private:
  void send(const pending_request& r, uint8_t place, core::shared_bytes record);

  path_context& cx_;
  request_table<pending_request>& requests_;
  repairs_in_flight in_flight_;
};

} // namespace covey
