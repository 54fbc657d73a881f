// Keeps the usage ledgers of a host's replicas
// (docs/internals/design/usage.md).

#pragma once

#include "covey/core/usage/scan_pace.hpp"
#include "covey/storage/partitions/upkeep_step.hpp"

#include <memory>
#include <optional>
#include <set>

namespace covey {

/// Adds its work to the steps of the write-out. They run one at a time, so a
/// scan never overlaps with a change of the table.
class ledger_upkeep {
public:
  /// As in core::scan_pace. Without a pace, no ledger is kept. With 0, only
  /// those that exist are.
  explicit ledger_upkeep(std::optional<uint64_t> work_per_s)
    : is_enabled_(work_per_s.has_value()), pace_(work_per_s.value_or(0)) {}

  /// Only the write-out changes the rows of this space from now on.
  void track(uint32_t space);
  void forget(uint32_t space);

  bool wants_step(uint64_t now_us);
  /// Has the step account for its rows, and scan if that is due.
  void join(storage::upkeep_step& step, uint64_t now_us);
  /// Takes the outcome of that step.
  void finish(storage::status outcome, uint64_t now_us);

private:
  struct job;

  bool is_enabled_;
  core::scan_pace pace_;
  std::set<uint32_t> tracked_;
  /// Those of them that may lack a count.
  std::set<uint32_t> unchecked_;
  /// The lowest spaces that are counted and recounted next.
  uint32_t next_unchecked_ = 0;
  uint32_t next_recounted_ = 0;
  /// Of the running step.
  std::shared_ptr<job> job_;
};

} // namespace covey
