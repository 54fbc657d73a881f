// Finds one worker's instance of a service by its type.

#pragma once

#include "covey/core/base/check.hpp"

#include <atomic>
#include <vector>

namespace covey::redis {

/// Only `port_workers` and the adapter of command handlers look services up
/// (tests/tidy/layers.sh). All other code names its services as parameters.
class service_registry {
public:
  /// Each service has a type of its own, and outlives its last use.
  template <class... Services>
  void enroll(Services&... xs) {
    (add(index_of<Services>(), &xs), ...);
  }
  template <class Service>
  Service& find_service() const {
    auto* found = by_index_.at(index_of<std::remove_const_t<Service>>());
    COVEY_CHECK(found != nullptr);
    return *static_cast<Service*>(found);
  }

private:
  template <class Service>
  static size_t index_of() {
    static const size_t result = type_count++;
    return result;
  }
  void add(size_t index, void* service) {
    if (index >= by_index_.size())
      by_index_.resize(index + 1);
    by_index_[index] = service;
  }

  static inline std::atomic<size_t> type_count{0};
  std::vector<void*> by_index_;
};

} // namespace covey::redis
