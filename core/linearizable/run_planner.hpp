// Decides where a leader's next batches run.

#pragma once

#include <cstdint>

namespace covey::core {

/// Batches run on the event loop, unless they may take long or wait for the
/// disk. The executor is then lent to a helper. All times are monotonic.
class run_planner {
public:
  enum class phase : uint8_t {
    idle,
    lent,
    /// The results of a run are not proposed yet.
    done,
    /// The executor has met damage outside an operation, so nothing that it
    /// knows can be trusted for the rest of the term.
    spoiled,
  };

  bool is(phase x) const {
    return phase_ == x;
  }
  /// The current or last run may include a long operation.
  bool runs_long() const {
    return runs_long_;
  }
  /// An operation was postponed, and has not run again.
  bool awaits_long_run() const {
    return awaits_long_run_;
  }
  /// A long operation is running, or waits for its turn.
  bool is_busy() const {
    return awaits_long_run_ || (phase_ != phase::idle && runs_long_);
  }
  /// Whether writes gain more from sharing the next sync than from running now.
  bool may_gather_writes() const {
    return !awaits_long_run_ && !has_slow_writes_;
  }
  /// Whether a new term should begin. `is_repaired`: the damage is not lost.
  bool may_renew(uint64_t now_us, bool is_repaired) const {
    return now_us >= spoiled_us_ + (is_repaired ? discovery_us : lost_pause_us);
  }

  /// Decides `runs_long`. `now_us` is called only if that needs the time.
  template <class Clock>
  void begin(bool may_run_long, const Clock& now_us) {
    runs_long_
      = may_run_long && (awaits_long_run_ || now_us() < expects_long_until_us_);
    awaits_long_run_ = awaits_long_run_ && !runs_long_;
  }
  void lend() {
    phase_ = phase::lent;
  }
  void finish() {
    phase_ = phase::done;
  }
  /// Writes have run on the event loop for this long.
  void note_writes(uint64_t duration_us) {
    has_slow_writes_ = duration_us >= slow_run_us;
  }
  /// The run has met a long operation. Returns whether that has ended.
  bool note_long_operation(uint64_t now_us, bool needs_memory) {
    expects_long_until_us_ = now_us + long_operation_memory_us;
    awaits_long_run_ = !runs_long_ || needs_memory;
    return !awaits_long_run_;
  }
  /// The postponed operation is no longer in the queue.
  void note_empty_queue() {
    awaits_long_run_ = false;
  }
  void note_proposed() {
    phase_ = phase::idle;
  }
  void spoil(uint64_t now_us) {
    phase_ = phase::spoiled;
    spoiled_us_ = now_us;
  }

private:
  static constexpr uint64_t long_operation_memory_us = 1'000'000;
  /// Writes that run about as long as a sync gain more from running beside it
  /// than from sharing a commit.
  static constexpr uint64_t slow_run_us = 500;
  /// The host learns of damage at its next tick.
  static constexpr uint64_t discovery_us = 100'000;
  /// Lost rows may spoil every term.
  static constexpr uint64_t lost_pause_us = 1'000'000;

  phase phase_ = phase::idle;
  bool runs_long_ = false;
  bool awaits_long_run_ = false;
  bool has_slow_writes_ = false;
  /// Until then batches go to a helper at once, so that no work is repeated.
  uint64_t expects_long_until_us_ = 0;
  uint64_t spoiled_us_ = 0;
};

} // namespace covey::core
