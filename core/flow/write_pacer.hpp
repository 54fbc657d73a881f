// When a shard may write while compaction lags.

#pragma once

#include "covey/core/flow/token_bucket.hpp"

#include <cstddef>
#include <cstdint>

namespace covey::core {

/// Holds writes to the rate that the storage engine asks for.
class write_pacer {
public:
  /// Approximately what a row takes in addition to its key and value.
  static constexpr uint64_t bytes_per_row = 64;

  /// A rate of zero means no limit. Nothing is held on a full disk, which takes
  /// only deletions: compaction may be waiting for the space that they free.
  void set_limit(uint64_t bytes_per_second, bool stopped, bool disk_full) {
    stopped_ = stopped && !disk_full;
    if (disk_full)
      bytes_per_second = 0;
    if (bytes_per_second == rate_)
      return;
    if (rate_ == 0)
      bucket_ = token_bucket{bytes_per_second};
    else
      bucket_.set_rate(bytes_per_second);
    rate_ = bytes_per_second;
  }
  bool stopped() const {
    return stopped_;
  }
  bool is_limited() const {
    return stopped_ || rate_ != 0;
  }

  /// A write of any size may follow. Later writes then wait until it is paid.
  bool may_write(uint64_t now_us) {
    return !stopped_ && (rate_ == 0 || bucket_.open(now_us));
  }
  /// Background writers get the share of the rate that requests leave unused.
  bool may_write_in_background(uint64_t now_us, bool requests_wait) {
    return !is_limited() || (!requests_wait && may_write(now_us));
  }
  /// `bytes` is the size of the keys and values.
  void charge(size_t rows, size_t bytes) {
    if (rate_ != 0)
      bucket_.take(rows * bytes_per_row + bytes);
  }

private:
  uint64_t rate_ = 0;
  bool stopped_ = false;
  token_bucket bucket_{0};
};

} // namespace covey::core
