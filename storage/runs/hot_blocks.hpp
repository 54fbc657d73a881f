// The blocks of a segment that are read again and again.

#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace covey::storage {

/// Saves a queue from reading a block once for each of its elements. A block is
/// kept at its second read, so scattered reads displace nothing. Thread-safe.
class hot_blocks {
public:
  /// All packed rows of the segment from `first` to `last`.
  struct block {
    std::string first;
    std::string last;
    std::string rows;
  };

  /// Null if no kept block covers the key.
  std::shared_ptr<const block> find(std::string_view key) const;
  /// Reports a read of `rows`. The segment has no other row between `first` and
  /// their end.
  void note_read(std::string_view first, std::string_view rows);

private:
  mutable std::mutex mutex_;
  /// Both are rings. These hashes are of the first keys of the blocks.
  std::array<uint64_t, 16> recent_reads_{};
  std::array<std::shared_ptr<const block>, 4> blocks_;
  size_t reads_ = 0;
  size_t kept_ = 0;
};

} // namespace covey::storage
