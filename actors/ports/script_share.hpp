// The limit on the memory of all scripts that run in this process.

#pragma once

#include <atomic>
#include <cstddef>
#include <utility>

namespace covey {

/// What one script holds of the limit. Only whole megabytes count, so small
/// scripts never fail because of others. The limit is process-wide, because
/// scripts run on the threads of all workers and of their helpers.
class script_share {
public:
  /// In bytes. 0: there is none.
  inline static std::atomic<size_t> limit{0};

  script_share() = default;
  script_share(const script_share&) = delete;
  script_share& operator=(const script_share&) = delete;
  ~script_share() {
    resize(0);
  }

  /// Whether the script may hold `bytes` instead of what it holds now.
  bool admits(size_t bytes) const {
    auto next = counted(bytes);
    return next <= own_ || limit == 0 || held_by_all + next - own_ <= limit;
  }
  void resize(size_t bytes) {
    // Unsigned addition wraps around, so this also subtracts.
    if (auto next = counted(bytes); next != own_)
      held_by_all += next - std::exchange(own_, next);
  }

private:
  static size_t counted(size_t bytes) {
    return bytes >> 20 << 20;
  }

  inline static std::atomic<size_t> held_by_all{0};
  size_t own_ = 0;
};

} // namespace covey
