// Tells the partitions that the driver of an attempt is alive.

#pragma once

#include "covey/core/linearizable/transactions/step_channel.hpp"

#include <memory>

namespace covey::core {

/// Renews the parts of one attempt until its last owner drops it. An attempt
/// that ends within `lock_timeouts::contact_ms` sends no renewal.
class part_renewer : public std::enable_shared_from_this<part_renewer> {
public:
  /// `channel` outlives its callbacks.
  part_renewer(step_channel& channel, uint32_t keyspace, request_id attempt)
    : channel_(channel), keyspace_(keyspace), attempt_(attempt),
      renewed_ms_(channel.now_ms()) {}

  /// Parts are first added in order, and may be added again.
  void add(size_t index, const part_address& address);

private:
  void schedule();
  void renew_if_due();

  step_channel& channel_;
  uint32_t keyspace_;
  request_id attempt_;
  uint64_t renewed_ms_;
  std::vector<part_address> parts_;
};

} // namespace covey::core
