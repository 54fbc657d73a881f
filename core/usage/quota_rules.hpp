// Which requests a keyspace's quotas refuse (docs/internals/design/usage.md).

#pragma once

#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/usage/keyspace_usage.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace covey::core {

/// The requests per second that any one member may admit of a cluster's
/// `max_rate`, for max-min fairness: members that want less than an equal share
/// get what they want, and the others divide the rest.
double rate_per_member(uint32_t max_rate, std::vector<uint64_t> demands);

/// The quotas that a keyspace gives its DynamoDB tables.
class table_quota_list {
public:
  table_quota_list() = default;
  explicit table_quota_list(const keyspace& ks);

  keyspace_quota of(std::string_view table) const;

private:
  table_limits max_mb_;
  table_limits max_rate_;
};

/// What the streams of one DynamoDB table may store, beside all quotas.
/// `disk_bytes` is a disk's size without its reserve, or 0 if it is unknown,
/// and `room_bytes` is what still fits on the fullest disk. With a setting of 0
/// there is no limit until less than a tenth of the disk is left. The budget
/// then falls with the room from the whole disk to a tenth, so the largest
/// streams go first.
uint64_t stream_budget_bytes(uint64_t setting_mb, uint64_t disk_bytes,
                             uint64_t room_bytes);

struct rate_turn {
  uint64_t paid_until_ns = 0;
  /// The sender must pause for this long after its request.
  uint64_t pause_ns = 0;
};

/// The generic cell rate algorithm (ITU-T I.371), with a burst of one second.
/// `paid_until_ns` is the time up to which earlier requests have used the rate.
/// A sender that `can_pause` may exceed that by five seconds. Empty if the
/// request must be refused.
std::optional<rate_turn> take_from_rate(uint64_t paid_until_ns, uint64_t now_ns,
                                        double rate, bool can_pause);

/// What a keyspace's size quota is compared with: its data, and its garbage
/// beyond an allowance. Deleting turns data into garbage, so the allowance is
/// the quota, or more if the keyspace's data has recently been larger.
class size_charge {
public:
  /// Call it with each total of the cluster. Garbage is free without a quota.
  uint64_t update(const data_count& total, uint32_t max_mb);

private:
  /// The most garbage that deleting all recent data would have left. It
  /// is unknown after a start, so the first total's garbage is allowed.
  uint64_t peak_bytes_ = UINT64_MAX;
};

/// Whether a keyspace of this size has also used up the margin beyond its quota
/// that operations get which drain it.
bool is_far_over_quota(uint64_t bytes, uint32_t max_mb);

/// Whether a call of this name may add data to a leaderless keyspace.
bool may_grow(const procedure_table& procedures, std::string_view name);
/// The same for an encoded call.
bool call_may_grow(const procedure_table& procedures, std::string_view call);

} // namespace covey::core
