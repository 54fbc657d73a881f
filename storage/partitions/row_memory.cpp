#include "covey/storage/partitions/row_memory.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

constexpr size_t stripes_per_host = 4;
constexpr size_t min_stripe_bytes = 1 << 20;

} // namespace

row_memory::row_memory(uint64_t memtable_bytes, size_t cache_bytes,
                       size_t hosts)
  : memtable_bytes_(memtable_bytes) {
  auto count = std::clamp<size_t>(cache_bytes / min_stripe_bytes, 1,
                                  stripes_per_host * hosts);
  stripes_.reserve(count);
  while (stripes_.size() < count)
    stripes_.push_back(std::make_unique<stripe>(cache_bytes / count));
}

void row_memory::forget_stopped_hosts() {
  std::lock_guard<std::mutex> running{forgetting_};
  if (!has_stopped_host_.exchange(false))
    return;
  for (auto& x : stripes_) {
    std::lock_guard<std::mutex> lock{x->mutex};
    x->rows.clear();
  }
}

uint64_t row_memory::memtable_room(uint64_t own_bytes) const {
  return memtable_bytes_ - std::min(memtable_bytes_, used_bytes_ - own_bytes);
}

} // namespace covey::storage
