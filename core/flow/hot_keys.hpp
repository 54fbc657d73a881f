// The keys that are asked for much more than others.

#pragma once

#include "covey/core/base/hash.hpp"

#include <algorithm>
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
    for (const auto& x : rows_)
      result.push_back({x.keyspace, x.key,
                        static_cast<double>(x.count - x.maybe) / seen_,
                        requests_});
    std::sort(result.begin(), result.end(), [](const found& x, const found& y) {
      return x.share > y.share;
    });
    result.resize(std::min(result.size(), most));
    return result;
  }

private:
  static constexpr size_t most_rows = 64;

  struct row {
    uint64_t hash;
    uint32_t keyspace;
    std::string key;
    uint32_t count;
    /// So many may have been others'.
    uint32_t maybe;
  };

  void sample(uint32_t keyspace, std::string_view key) {
    if (++seen_ >= memory)
      halve();
    auto hash = hash64(key);
    auto* least = rows_.data();
    for (auto& x : rows_) {
      if (x.hash == hash && x.keyspace == keyspace && x.key == key) {
        ++x.count;
        return;
      }
      least = x.count < least->count ? &x : least;
    }
    if (rows_.size() < most_rows)
      least = &rows_.emplace_back();
    least->hash = hash;
    least->keyspace = keyspace;
    least->key = key;
    least->maybe = least->count++;
  }
  void halve() {
    seen_ /= 2;
    for (auto& x : rows_) {
      x.count /= 2;
      x.maybe /= 2;
    }
  }

  std::vector<row> rows_;
  uint32_t seen_ = 0;
  uint64_t requests_ = 0;
};

} // namespace covey::core
