// Adds up the members' reports of keyspace usage.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/usage/keyspace_usage.hpp"

#include <map>

namespace covey::core {

/// The time between two reports of a member.
inline constexpr uint64_t usage_period_ms = 1000;

/// Only recent reports count, so a member that is down does not keep deleted
/// data counted. Where they leave doubt, a total errs on the low side, because
/// too high a total would refuse writes.
class usage_collector {
public:
  void add(member_index from, usage_list report, uint64_t now_ms);
  /// Of one copy of each keyspace of `x`. Empty until every member has had time
  /// to report.
  std::optional<usage_list> totals(const epoch& x, uint64_t now_ms);

private:
  struct dated_report {
    uint64_t at_ms = 0;
    usage_list rows;
  };

  void forget_old_reports(uint64_t now_ms);

  std::map<member_index, dated_report> reports_;
  uint64_t collects_since_ms_ = 0;
  uint64_t last_report_ms_ = 0;
};

/// Bridges a short gap in the counts, such as after a split, with the last
/// complete total.
class held_total {
public:
  data_count update(const data_count& next, uint64_t now_ms);

private:
  data_count complete_;
  uint64_t complete_ms_ = 0;
};

} // namespace covey::core
