#include "covey/core/flow/usual_latency.hpp"

namespace covey::core {

uint64_t usual_latency::end_of(size_t bucket) {
  if (bucket < 8)
    return bucket + 1;
  return uint64_t{bucket % 8 + 9} << (bucket / 8 - 1);
}

void usual_latency::halve() {
  total_ = 0;
  for (auto& n : counts_) {
    n /= 2;
    total_ += n;
  }
}

void usual_latency::age() {
  if (!asked_)
    *this = {};
  asked_ = false;
}

std::optional<uint64_t> usual_latency::p99_us() const {
  if (total_ < min_samples)
    return std::nullopt;
  auto beyond = total_ / 100;
  auto i = buckets;
  for (uint32_t seen = 0; i > 0 && seen <= beyond; --i)
    seen += counts_[i - 1];
  return end_of(i);
}

} // namespace covey::core
