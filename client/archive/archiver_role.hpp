// Which of a cluster's archivers is the main one.

#pragma once

#include "covey/client/backup/manifest.hpp"

namespace covey::client {

/// Only the *main* archiver reports to monitoring and runs DynamoDB's jobs, so
/// that a table's backups and restores use one location. A new location takes
/// over from an archiver that has stopped. One whose archiver has run beside
/// the main one takes over only after `covey backup --unfollow`.
class archiver_role {
public:
  /// `own` is from the description of this archiver's location.
  void update(const wire::StatusReply& status, const backup_point& own) {
    const auto& main = status.backup().points();
    auto is_free = main.deadline_ms() == 0 || main.location() == 0;
    auto is_running
      = !main.stopped() && main.deadline_ms() >= status.clock_us() / 1000;
    auto has_reported
      = seen_deadline_ms_ != 0 && seen_deadline_ms_ != main.deadline_ms();
    auto was_secondary = is_secondary_ || own.is_secondary;
    is_main_ = is_free || main.location() == own.location_id
               || (!was_secondary && !is_running);
    is_confirmed_ = is_main_ && main.location() == own.location_id;
    is_secondary_ = !is_main_ && (was_secondary || has_reported);
    seen_deadline_ms_ = is_main_ ? 0 : main.deadline_ms();
  }

  bool is_main() const {
    return is_main_;
  }
  /// The cluster names this location as the main one, or records no location.
  bool is_confirmed() const {
    return is_confirmed_;
  }
  bool is_secondary() const {
    return is_secondary_;
  }

private:
  bool is_main_ = true;
  bool is_confirmed_ = false;
  bool is_secondary_ = false;
  uint64_t seen_deadline_ms_ = 0;
};

} // namespace covey::client
