// The archiver's note of how current each keyspace's points are. It saves an
// idle keyspace a point for each interval, and a standby a request for each
// keyspace (docs/internals/format/backup.md).

#pragma once

#include "covey/client/archive/backup_location.hpp"

namespace covey::client {

/// The point has all writes up to this time. A scan without a snapshot may also
/// have later ones, up to the point's own time.
inline uint64_t complete_ms(const backup_manifest& point) {
  return point.point.began_ms != 0 ? point.point.began_ms : point.time_ms;
}

struct archive_progress {
  struct keyspace {
    /// The newest point that the archiver knows.
    uint64_t number = 0;
    /// That point, and any later one, has all writes up to this time.
    uint64_t current_ms = 0;
  };

  uint64_t cluster_id = 0;
  /// The number of the newest description.
  uint64_t description = 0;
  std::map<std::string, keyspace> keyspaces;

  /// The latest time at which `point` of a keyspace is known to be current.
  uint64_t current_ms(const backup_manifest& point) const;
};

/// Empty if the note is missing or damaged. Other failures throw.
archive_progress read_progress(backup_location& location);
void write_progress(backup_location& location, const archive_progress& x);

} // namespace covey::client
