// The sampled requests of one node in the last minute.

#pragma once

#include "covey/core/flow/top_table.hpp"

#include <deque>
#include <utility>

namespace covey::core {

/// A key that a large part of a node's requests use.
struct hot_key {
  std::string keyspace;
  /// In DynamoDB, the table and a slash precede the partition key.
  std::string key;
  /// Of the requests that have keys, from 0 to 1.
  double share = 0;
};

/// Keeps a table for each slice of time, and drops the oldest slice as a whole.
/// The window therefore covers between `seconds` minus one slice and `seconds`.
class top_window {
public:
  static constexpr uint32_t seconds = 60;
  /// For each group and order, `sum` has this many rows.
  static constexpr size_t max_ranked_rows = 25;

  /// Adds the output of `append_sample`, which may be empty, and drops what is
  /// too old. `now_ms` is monotonic.
  void add(std::string_view samples, uint64_t now_ms);
  /// The reliable rows that rank highest.
  top_table sum() const;
  /// At most five, the hottest first.
  std::vector<hot_key> hot_keys() const;

private:
  /// With their numbers, the oldest first. Slices without samples are absent.
  std::deque<std::pair<uint64_t, top_table>> slices_;
};

} // namespace covey::core
