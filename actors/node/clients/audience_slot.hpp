// Lets a node's leaders ask a port how many subscribers a message has.

#pragma once

#include "covey/core/linearizable/rows/operation_events.hpp"

#include <memory>

namespace covey {

/// Outlives the port. It counts no subscriber until a port has started.
class audience_slot final : public core::message_audience {
public:
  void assign(std::shared_ptr<core::message_audience> x) {
    std::atomic_store(&current_, std::move(x));
  }
  int64_t count(uint32_t keyspace, const core::published_message& x) override {
    auto current = std::atomic_load(&current_);
    return current ? current->count(keyspace, x) : 0;
  }
  int64_t count_subscribers(uint32_t keyspace, std::string_view channel,
                            bool is_sharded) override {
    auto current = std::atomic_load(&current_);
    return current ? current->count_subscribers(keyspace, channel, is_sharded)
                   : 0;
  }

private:
  std::shared_ptr<core::message_audience> current_;
};

} // namespace covey
