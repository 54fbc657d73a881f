// What a node keeps in memory about the keys of one immutable segment.

#pragma once

#include "covey/core/runs/packed_rows.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core::runs {

/// A Bloom filter of all keys, and a sample for estimating garbage.
class segment_summary {
public:
  /// Collects the rows of a segment.
  class builder {
  public:
    void add(const packed_row& row);
    segment_summary finish();

  private:
    std::vector<uint64_t> hashes_;
    std::vector<std::string> samples_;
    uint64_t bytes_ = 0;
    /// One sample is taken per this many bytes.
    uint64_t step_ = 1024;
  };

  /// `key_hash` is the `hash64` of a key. Wrong for about 0.5 % of absent keys,
  /// never for a present one. Reads one cache line (Putze et al., "Cache-,
  /// Hash- and Space-Efficient Bloom Filters", 2007).
  bool may_contain(uint64_t key_hash) const;

  /// At most 128 keys, chosen at equal distances in bytes, so that each stands
  /// for the same share of the segment. Deletion markers are not sampled.
  const std::vector<std::string>& samples() const {
    return samples_;
  }
  size_t filter_bytes() const {
    return filter_.size();
  }

  std::string encode() const;
  static std::optional<segment_summary> decode(std::string_view bytes);

private:
  segment_summary() = default;

  std::string filter_;
  std::vector<std::string> samples_;
};

} // namespace covey::core::runs
