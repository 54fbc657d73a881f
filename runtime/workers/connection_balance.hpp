// Chooses the worker for each new connection of a port.

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

namespace covey::runtime {

/// Thread-safe.
class connection_balance {
public:
  struct assignment {
    uint32_t worker = 0;
    /// The connection counts until this is destroyed.
    std::shared_ptr<void> counted;
  };

  explicit connection_balance(uint32_t workers)
    : open_(std::make_shared<std::vector<std::atomic<uint32_t>>>(workers)) {}

  /// The worker with the fewest connections. Among equals, workers take turns.
  assignment assign() {
    auto& open = *open_;
    auto count = static_cast<uint32_t>(open.size());
    auto first = turn_++ % count;
    auto best = first;
    for (uint32_t i = 1; i < count; ++i)
      if (open[(first + i) % count] < open[best])
        best = (first + i) % count;
    ++open[best];
    return {best, {nullptr, [all = open_, best](void*) {
                     --(*all)[best];
                   }}};
  }

private:
  std::shared_ptr<std::vector<std::atomic<uint32_t>>> open_;
  std::atomic<uint32_t> turn_{0};
};

} // namespace covey::runtime
