// Divides a frame from a peer among the partition hosts of this node.

#pragma once

#include "covey/core/base/shared_bytes.hpp"

#include <cstdint>
#include <vector>

namespace covey::core {

struct routed_frame {
  uint32_t worker = 0;
  /// An encoded `host_frame` with the original header.
  shared_bytes bytes;
};

/// Returns one frame for each of this node's `workers` hosts that the frame
/// concerns, or none if it is malformed. A heartbeat concerns every host that
/// may have a partition in common with the sender.
///
/// If the sender's number of workers is a multiple of `workers`, there is only
/// one such host, and only the header is decoded.
std::vector<routed_frame> route_frame(shared_bytes bytes, uint32_t workers);

} // namespace covey::core
