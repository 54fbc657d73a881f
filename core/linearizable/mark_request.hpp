// The position that a standby stores in each partition.

#pragma once

#include <cstdint>
#include <string>

namespace covey::core {

/// Reads or replaces the note of a standby's follower in one partition. The
/// result is a `feed_page` with the partition's slots and figures.
struct mark_request {
  bool writes = false;
  /// Must be the `standby` of the partition's logged settings.
  uint32_t token = 0;
  /// Nothing is written unless the mark has this value. Empty means no mark.
  std::string expected;
  std::string next;
};

} // namespace covey::core
