// The keys that are asked for much more than others.

#pragma once

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Looks at one request in 17, and forgets as it goes on. Source: Metwally,
/// Agrawal and El Abbadi, "Efficient computation of frequent and top-k elements
/// in data streams", 2005: what is told of a key is never too much.
class hot_keys {
public:
  struct found {
    uint32_t keyspace;
    std::string key;
    /// Of the recent requests.
    double share;
    /// All requests so far, for any key. Tells how busy the source is.
    uint64_t requests;
  };

  /// One request in this many is sampled.
  static constexpr uint32_t one_in = 17;
  /// At this many samples, all counts are halved.
  static constexpr uint32_t memory = 8192;

  void note(uint32_t keyspace, std::string_view key) {
    if (++requests_ % one_in == 0)
      sample(keyspace, key);
  }

  /// The most requested keys, in descending order, however small their shares.
  /// `hot_key_merger` decides which of them are hot.
  std::vector<found> hottest(size_t most) const {
    std::vector<found> result;
    result.reserve(rows_.size());
    for (size_t i = 0; i < rows_.size(); ++i)
      result.push_back(
        {rows_[i].keyspace, rows_[i].key,
         static_cast<double>(counters_[i].count - rows_[i].maybe) / seen_,
         requests_});
    std::sort(result.begin(), result.end(), [](const found& x, const found& y) {
      return x.share > y.share;
    });
    result.resize(std::min(result.size(), most));
    return result;
  }

private:
  static constexpr size_t most_rows = 64;

  /// The part of a row that every sample reads.
  struct counter {
    uint16_t hash = 0;
    uint16_t count = 0;
  };
  static_assert(memory <= UINT16_MAX / 2);

  struct row {
    uint32_t keyspace;
    /// So many may have been others'.
    uint16_t maybe;
    std::string key;
  };

  void sample(uint32_t keyspace, std::string_view key) {
    if (++seen_ >= memory)
      halve();
    auto hash = static_cast<uint16_t>(hash64(key));
    size_t least = 0;
    for (size_t i = 0; i < rows_.size(); ++i) {
      auto& x = counters_[i];
      if (x.hash == hash && rows_[i].keyspace == keyspace
          && rows_[i].key == key) {
        ++x.count;
        return;
      }
      least = x.count < counters_[least].count ? i : least;
    }
    if (rows_.size() < most_rows) {
      least = rows_.size();
      rows_.emplace_back();
    }
    counters_[least].hash = hash;
    rows_[least].keyspace = keyspace;
    rows_[least].key = key;
    rows_[least].maybe = counters_[least].count++;
  }
  void halve() {
    seen_ /= 2;
    for (auto& x : counters_)
      x.count /= 2;
    for (auto& x : rows_)
      x.maybe /= 2;
  }

  std::vector<row> rows_;
  std::array<counter, most_rows> counters_{};
  uint32_t seen_ = 0;
  uint64_t requests_ = 0;
};

} // namespace covey::core
