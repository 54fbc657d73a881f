// A setting that can change while its readers run.

#pragma once

#include <atomic>
#include <memory>
#include <type_traits>

namespace covey::core {

/// Reads like a number. Copies share the number, so `store` reaches every
/// configuration that was copied from this one, on any thread. Assigning a
/// plain number ends the sharing instead.
template <class T>
class live_value {
public:
  template <class U, class = std::enable_if_t<std::is_arithmetic_v<U>>>
  // NOLINTNEXTLINE(google-explicit-constructor)
  live_value(U x)
    : cell_(std::make_shared<std::atomic<T>>(static_cast<T>(x))) {}
  /// There is no move, so that every object keeps a number.
  live_value(const live_value&) = default;
  live_value& operator=(const live_value&) = default;
  ~live_value() = default;

  T get() const {
    return cell_->load(std::memory_order_relaxed);
  }
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator T() const {
    return get();
  }
  void store(T x) const {
    cell_->store(x, std::memory_order_relaxed);
  }

private:
  std::shared_ptr<std::atomic<T>> cell_;
};

} // namespace covey::core
