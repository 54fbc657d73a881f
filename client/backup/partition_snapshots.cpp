#include "covey/client/backup/partition_snapshots.hpp"

#include "covey/client/backup/manifest.hpp"

#include <utility>

namespace covey::client {

partition_snapshots::partition_snapshots(client& kv, request_options how,
                                         const wire::KeyspaceStatus& keyspace)
  : kv_(kv), how_(std::move(how)), id_(kv.new_request_id().high | 1) {
  for (const auto& range : ranges_of(keyspace))
    partitions_[range.first_slot()].end_slot = range.end_slot();
}

partition_snapshots::~partition_snapshots() {
  for (const auto& [first_slot, x] : partitions_)
    if (x.may_be_pinned)
      release(first_slot);
}

partition_snapshots::partition_map::iterator
partition_snapshots::find(uint32_t slot) {
  return std::prev(partitions_.upper_bound(slot));
}

result partition_snapshots::pin(uint32_t slot) {
  std::unique_lock<std::mutex> guard{mutex_};
  for (auto i = find(slot); !i->second.is_pinned; i = find(slot)) {
    auto& x = i->second;
    x.may_be_pinned = true;
    guard.unlock();
    auto outcome = kv_.pin_snapshot(id_, static_cast<uint16_t>(i->first), how_);
    if (!outcome.ok())
      return outcome;
    auto end_slot = static_cast<uint32_t>(outcome.number);
    guard.lock();
    if (!std::exchange(x.is_pinned, true) && i->first < end_slot
        && end_slot < x.end_slot)
      partitions_[end_slot].end_slot = std::exchange(x.end_slot, end_slot);
  }
  return {};
}

void partition_snapshots::finish(uint32_t first, uint32_t end) {
  std::unique_lock<std::mutex> guard{mutex_};
  auto& [first_slot, x] = *find(first);
  x.slots_read += end - first;
  if (x.slots_read < x.end_slot - first_slot)
    return;
  guard.unlock();
  // No other thread uses the partition any more. After a failure the destructor
  // tries again, and in the end the pin times out.
  x.may_be_pinned = !release(first_slot).ok();
}

result partition_snapshots::release(uint32_t first_slot) {
  return kv_.release_snapshot(id_, static_cast<uint16_t>(first_slot), how_);
}

} // namespace covey::client
