// Describes and reads the statistics declared in actors/node/statistics.def.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/messages/client.pb.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace covey {

/// A counter only rises until the process exits. A gauge may also fall.
enum class metric_kind : uint8_t { counter, gauge };

/// `value * factor / divisor` is in the Prometheus base unit. The divisor is a
/// power of ten, so that the result has an exact decimal form.
struct statistic_unit {
  std::string_view name;
  uint64_t factor = 1;
  uint64_t divisor = 1;
};

namespace statistic_units {

inline constexpr statistic_unit number{"number"};
inline constexpr statistic_unit permille{"thousandths", 1, 1'000};
inline constexpr statistic_unit bytes{"bytes"};
inline constexpr statistic_unit bytes_per_s{"bytes/s"};
inline constexpr statistic_unit mb_per_s{"MiB/s", 1 << 20};
inline constexpr statistic_unit seconds{"seconds"};
inline constexpr statistic_unit milliseconds{"milliseconds", 1, 1'000};
inline constexpr statistic_unit microseconds{"microseconds", 1, 1'000'000};

} // namespace statistic_units

struct statistic_info {
  /// The name in `covey status`.
  std::string_view name;
  /// The Prometheus name without the prefix `covey_`.
  std::string_view metric;
  metric_kind kind;
  statistic_unit unit;
  std::string_view help;

  /// "member" or "worker" if the status appends a member's name or a worker's
  /// number to `name`. Otherwise empty.
  std::string_view label() const {
    if (name.back() != '.')
      return {};
    return name.rfind("workers.", 0) == 0 ? "worker" : "member";
  }
};

/// In the order of declaration.
const std::vector<statistic_info>& all_statistics();

/// Looks up a name from a status reply. Null if it is not declared.
const statistic_info* find_statistic(std::string_view name);

/// Appends the current values to `out`, which must already list the members.
void add_statistics(const cluster_snapshot& cluster,
                    const statistic_list& engine, size_t free_member_entries,
                    wire::StatusReply& out);

} // namespace covey
