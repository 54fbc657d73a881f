// Shares a gateway's background work fairly among tables.

#pragma once

#include <cstdint>
#include <functional>
#include <map>

namespace covey::core::dynamodb {

/// Runs a few steps at a time, in the order of their due times. A step is one
/// slice of the work, whose next slice waits for its turn like any other.
/// Callers limit the queue by adding one step at a time for each table or
/// partition.
class work_queue {
public:
  /// Must be called once, and may be called at once.
  using turn_end = std::function<void()>;
  using step = std::function<void(const turn_end&)>;

  void add(uint64_t due_ms, step x);

private:
  void start_steps();

  std::multimap<uint64_t, step> waiting_;
  size_t running_ = 0;
  /// Keeps steps that end at once from nesting.
  bool is_starting_ = false;
};

} // namespace covey::core::dynamodb
