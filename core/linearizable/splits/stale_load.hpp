// The part of a partition's load that its leader does not execute.

#pragma once

#include "covey/core/linearizable/splits/load_sampler.hpp"

namespace covey::core {

/// Each replica has one. A replica that serves many stale reads advises a split
/// to its own node, and keeps the leader from advising a merge.
class stale_load {
public:
  /// Called after the replica has served stale reads.
  void note_reads(const load_sampler& x);
  /// Returns whether to send `notice::stale_load` to the leader.
  bool tick();
  /// Called with each such notice.
  void delay_merge(uint64_t ms);
  /// Whether a tick may change what `amend` does.
  bool affects_report() const {
    return read_ticks_ > 0 || merge_ticks_ > 0;
  }
  void amend(split_report& x) const;

private:
  bool forbids_merge_ = false;
  sustained_load load_;
  // The ticks until the figures are outdated, until the next notice is due, and
  // until the partition may merge.
  uint64_t read_ticks_ = 0;
  uint64_t notice_ticks_ = 0;
  uint64_t merge_ticks_ = 0;
};

} // namespace covey::core
