// A value that the workers of a front end share, for rare operations.

#pragma once

#include <mutex>
#include <utility>

namespace covey {

template <class T>
class guarded {
public:
  /// Holds the lock for as long as it exists.
  class access {
  public:
    explicit access(guarded& x) : lock_(x.mutex_), value_(x.value_) {}

    T* operator->() const {
      return &value_;
    }
    T& operator*() const {
      return value_;
    }

  private:
    std::lock_guard<std::mutex> lock_;
    T& value_;
  };

  guarded() = default;
  explicit guarded(T value) : value_(std::move(value)) {}

  access lock() {
    return access{*this};
  }

private:
  std::mutex mutex_;
  T value_;
};

} // namespace covey
