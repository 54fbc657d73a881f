// Chooses the worker for each new connection of a port.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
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

  /// The requests of a worker's connections share their messages and commits,
  /// so a few connections cost less on one worker than on several.
  struct grouping {
    /// A worker takes this many connections before the next one takes any.
    uint32_t size;
    /// Of a worker's recent utilisation. Not called if `size` is 1.
    std::function<uint32_t(uint32_t worker)> permille_of;
  };

  explicit connection_balance(uint32_t workers, grouping groups = {1, {}})
    : open_(std::make_shared<std::vector<std::atomic<uint32_t>>>(workers)),
      groups_(std::move(groups)) {}

  /// A worker that has an incomplete group and is not busy, or else the worker
  /// with the fewest connections. Among equals, workers take turns.
  assignment assign() {
    auto best = choose();
    ++(*open_)[best];
    return {best, {nullptr, [all = open_, best](void*) {
                     --(*all)[best];
                   }}};
  }

private:
  uint32_t choose() {
    constexpr uint32_t busy_permille = 500;
    const auto& open = *open_;
    auto count = static_cast<uint32_t>(open.size());
    for (uint32_t i = 0; i < count; ++i)
      if (uint32_t n = open[i];
          n > 0 && n < groups_.size && groups_.permille_of(i) < busy_permille)
        return i;
    auto first = turn_++ % count;
    auto best = first;
    for (uint32_t i = 1; i < count; ++i)
      if (open[(first + i) % count] < open[best])
        best = (first + i) % count;
    return best;
  }

  std::shared_ptr<std::vector<std::atomic<uint32_t>>> open_;
  grouping groups_;
  std::atomic<uint32_t> turn_{0};
};

} // namespace covey::runtime
