// The limits that the Raft replicas of all workers of a node share.

#pragma once

#include <atomic>
#include <cstdint>

namespace covey::core {

/// Thread-safe. One partition may use all of a limit while the others need none
/// of it, on whichever workers they run.
class replica_budget {
public:
  bool may_send_snapshot_page(uint64_t now_us) const {
    return now_us >= next_page_us_;
  }
  /// Delays the next page. Up to `max_saved_us` of unused time count as credit.
  void note_snapshot_page(uint64_t bytes, uint64_t bytes_per_s,
                          uint64_t now_us);

  /// Of the applied entries that all replicas retain.
  std::atomic<uint64_t> retained_bytes{0};

private:
  /// About three ticks.
  static constexpr uint64_t max_saved_us = 150'000;

  std::atomic<uint64_t> next_page_us_{0};
};

/// Decides how many bytes of applied entries each replica of one host may
/// retain, so that the node's total approaches `limit`.
class log_retention {
public:
  /// `budget` outlives this object.
  log_retention(replica_budget& budget, uint64_t limit)
    : budget_(budget), limit_(limit), per_replica_(limit) {}
  log_retention(const log_retention&) = delete;
  log_retention& operator=(const log_retention&) = delete;
  ~log_retention() {
    report(0);
  }

  /// The host's replicas now retain `bytes`.
  void report(uint64_t bytes);
  /// Takes one step. Returns whether `per_replica` has changed.
  bool adjust();
  uint64_t per_replica() const {
    return per_replica_;
  }

private:
  replica_budget& budget_;
  uint64_t limit_;
  uint64_t per_replica_;
  uint64_t reported_ = 0;
};

} // namespace covey::core
