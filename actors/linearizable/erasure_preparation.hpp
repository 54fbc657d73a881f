// Waits until what was deleted has left a host's rows and Raft logs
// (docs/internals/design/erasure.md).

#pragma once

#include "covey/actors/linearizable/replica_set.hpp"

namespace covey {

/// One preparation. Times are monotonic.
class erasure_preparation {
public:
  /// The references outlive this object. With `is_patient`, it never gives up,
  /// and keeps the entries for a missing replica for longer.
  erasure_preparation(replica_set& replicas, job_queue& jobs, bool is_patient,
                      uint64_t now_ms);
  ~erasure_preparation();
  erasure_preparation(const erasure_preparation&) = delete;
  erasure_preparation& operator=(const erasure_preparation&) = delete;

  /// Call it before the tick of the replicas.
  void tick(uint64_t now_ms);
  bool has_ended() const {
    return has_ended_;
  }
  /// Some replica has kept deleted rows, for a backup or for lack of a leader.
  bool is_incomplete() const {
    return is_incomplete_;
  }

private:
  /// The garbage list of one replica, as far as it was there at the start.
  struct garbage_check {
    void run(core::row_reader& rows);

    /// Rows of the list that must disappear.
    std::vector<std::string> awaited;
    /// The next row to list, or empty at the end.
    std::string cursor{core::row_key::garbage};
    bool is_pinned = false;
    /// A job is using this object.
    bool is_lent = false;
  };

  struct replica_state {
    core::partition_id partition;
    std::shared_ptr<garbage_check> garbage = std::make_shared<garbage_check>();
    /// Not 0: the rows are deleted, and the log must lose the entries up to
    /// here.
    uint64_t last_index = 0;
    bool is_forced = false;
    uint64_t applied = 0;
    /// When `applied` last rose, or `last_index` was set.
    uint64_t progress_ms = 0;
  };

  /// These return true once the replica needs nothing more.
  bool await_deletions(uint32_t space, replica_state& x, uint64_t now_ms);
  bool await_trimming(uint32_t space, replica_state& x, uint64_t now_ms);

  replica_set& replicas_;
  job_queue& jobs_;
  bool is_patient_;
  /// By space.
  std::map<uint32_t, replica_state> open_;
  uint64_t next_check_ms_;
  bool has_ended_ = false;
  bool is_incomplete_ = false;
};

} // namespace covey
