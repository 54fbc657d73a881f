// The file UPKEEP, which carries the times of scrubbing and erasure across
// restarts (docs/internals/format/keys.md#other-files).

#pragma once

#include <cstdint>
#include <string>

namespace covey::storage {

/// Seconds since 1970, by the machine's clock.
uint64_t upkeep_now_s();

struct upkeep_record {
  /// Without a readable file, both times are the present.
  static upkeep_record load(const std::string& directory);
  /// A failure only repeats some work after a restart.
  void save(const std::string& directory) const;

  /// When the last full pass of the scrubber ended.
  uint64_t scrubbed_s = 0;
  /// Not 0: a pass has checked the B-trees and the segments with lower IDs.
  uint64_t next_segment = 0;
  /// Data that was deleted before this time has been erased.
  uint64_t erased_s = 0;
};

} // namespace covey::storage
