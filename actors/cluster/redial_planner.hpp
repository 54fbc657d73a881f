// Decides when and where a peer link without a session dials.

#pragma once

#include "covey/actors/cluster/link_context.hpp"

#include <set>

namespace covey {

/// Of two nodes, the one whose name sorts first dials, because two connections
/// would confuse CAF's timeouts. The other only probes the peer's port, unless
/// the peer is running and does not dial.
class redial_planner {
public:
  enum class action : uint8_t { dial, probe, report_replaced };

  explicit redial_planner(const link_context& cx) : cx_(cx) {}

  action choose(uint64_t now_ms) const;
  /// Returns the delay until the next attempt, which grows with each call.
  uint64_t back_off_ms(uint64_t random);
  /// Moves on to the next of the peer's possible addresses.
  const core::member_address& next_address();
  const core::member_address& address() const {
    return address_;
  }
  /// Logs each combination of address and reason once per outage.
  void on_dial_failed(const std::string& why);
  void on_probed(bool refused, uint64_t now_ms);
  void on_connected();

private:
  const link_context& cx_;
  core::member_address address_;
  size_t dials_ = 0;
  uint32_t retries_ = 0;
  /// Since when probes of the peer's port have not been refused, or 0.
  uint64_t listening_since_ms_ = 0;
  std::set<std::string> logged_;
};

} // namespace covey
