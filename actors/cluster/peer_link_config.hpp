// Timeouts and limits of the connections to one peer.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstddef>
#include <cstdint>

namespace covey {

struct peer_link_config {
  core::member_index peer = 0;
  uint64_t heartbeat_ms = 500;
  /// Without a sign of life for this long the peer counts as unavailable.
  uint64_t timeout_ms = 3'000;
  uint64_t retry_min_ms = 50;
  uint64_t retry_max_ms = 2'000;
  /// A running peer that should dial this node, but does not, is dialled after
  /// this time. Its refusal then gives the reason.
  uint64_t neglect_ms = 5'000;
  uint64_t max_bytes_under_way = 64ull << 20;
  uint32_t max_requests = 50'000;
  size_t burst_bytes = 256 << 10;
  /// Repair frames wait while this many bytes are in flight.
  uint64_t max_bytes_beside_bulk = 512 << 10;
  /// The limit of waiting repair frames.
  size_t max_bulk = 256;
  /// Source of session numbers and jitter.
  uint64_t seed = 0;
};

} // namespace covey
