// Compares the contents of two keyspaces in bounded memory.

#pragma once

#include "covey/client/backup/row_file.hpp"

#include <map>

namespace covey::client {

/// A checksum of keys, values and expiry times that does not depend on
/// versions, on the order of rows, or on how a collection is split into parts.
class content_digest {
public:
  /// Digests are comparable if they have the same `start_ms`, since 1970.
  explicit content_digest(uint64_t start_ms) : start_ms_(start_ms) {}

  void add(const backup_row& row);
  /// Ignores keys and hash fields that may have expired by `now_ms`, since only
  /// one of the scans may have seen them.
  bool matches(const content_digest& other, uint64_t now_ms) const;

private:
  uint64_t& sum_of(uint64_t expires_at_ms);

  uint64_t start_ms_;
  /// By the minute of expiry.
  std::map<uint64_t, uint64_t> sums_;
};

} // namespace covey::client
