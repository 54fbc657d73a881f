// The counters and labels of one connected client.

#pragma once

#include "covey/actors/node/clients/client_labels.hpp"

#include <array>
#include <atomic>
#include <cstdint>

namespace covey {

/// Written by the client's front end; readable from any thread.
struct client_activity {
  /// Indexed by client_verb.
  std::array<std::atomic<uint64_t>, 4> requests{};
  std::atomic<uint64_t> failed{0};
  std::atomic<uint32_t> in_flight{0};
  std::atomic<uint64_t> bytes_in{0};
  std::atomic<uint64_t> bytes_out{0};
  client_labels labels;
};

} // namespace covey
