// Has a node rebuilt from the other replicas if its files are damaged or keep
// failing, unless they may be the last copy (docs/internals/design/storage.md).

#pragma once

#include "covey/runtime/startup/settling.hpp"
#include "covey/storage/failure_log.hpp"

#include <memory>
#include <string>

namespace covey::runtime {

class node;

/// For the main thread: any call may block for some seconds.
class disk_repair {
public:
  /// `config` must outlive this object, and is read after `settle` changed it.
  disk_repair(const node_config& config, interruptible_wait wait);

  const std::shared_ptr<storage::failure_log>& failures() const {
    return failures_;
  }

  /// Waits until another error would count. False if told to stop.
  bool pause_after_error();
  /// Moves the data aside if errors ended earlier processes before they served.
  next_step before_start(storage::failure& error);
  /// Moves damaged data aside, or asks for another start after an I/O error.
  next_step after_failed_start(storage::failure& error);
  /// Call every second while the node serves. True if it is to be restarted,
  /// because its data directory is now marked as damaged.
  bool check(node& running);

private:
  /// For a node that cannot serve. `serve` if the data stays.
  next_step rebuild_unserved(storage::failure& error);
  std::string describe_failure() const;
  void report_obstacle(const std::string& found, const std::string& obstacle);

  const node_config& config_;
  interruptible_wait wait_;
  std::shared_ptr<storage::failure_log> failures_;
  /// The failure was persistent before this process tried to open the store.
  bool was_persistent_ = false;
  uint64_t first_check_ms_ = 0;
  uint64_t next_inquiry_ms_ = 0;
  core::handover_wait handover_;
  std::string reported_;
};

} // namespace covey::runtime
