#include "covey/client/backup/partition_snapshots.hpp"

#include <utility>

namespace covey::client {

partition_snapshots::partition_snapshots(client& kv, request_options how,
                                         uint32_t partitions)
  : kv_(kv), how_(std::move(how)), id_(kv.new_request_id().high | 1),
    slots_each_(core::slot_count / partitions), partitions_(partitions) {}

partition_snapshots::~partition_snapshots() {
  for (size_t i = 0; i < partitions_.size(); ++i)
    if (partitions_[i].may_be_pinned)
      release(i);
}

result partition_snapshots::pin(uint32_t slot) {
  auto& x = partitions_[slot / slots_each_];
  {
    std::lock_guard<std::mutex> guard{mutex_};
    if (x.is_pinned)
      return {};
    x.may_be_pinned = true;
  }
  auto outcome = kv_.pin_snapshot(id_, static_cast<uint16_t>(slot), how_);
  std::lock_guard<std::mutex> guard{mutex_};
  x.is_pinned = x.is_pinned || outcome.ok();
  return outcome;
}

void partition_snapshots::finish(uint32_t first, uint32_t end) {
  auto index = first / slots_each_;
  auto& x = partitions_[index];
  {
    std::lock_guard<std::mutex> guard{mutex_};
    x.slots_read += end - first;
    if (x.slots_read < slots_each_)
      return;
  }
  // No other thread uses the partition any more. After a failure the destructor
  // tries again, and in the end the pin times out.
  x.may_be_pinned = !release(index).ok();
}

result partition_snapshots::release(size_t index) {
  return kv_.release_snapshot(id_, static_cast<uint16_t>(index * slots_each_),
                              how_);
}

} // namespace covey::client
