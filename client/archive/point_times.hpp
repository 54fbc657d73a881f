// Which point stands for a time, and for which times none does
// (docs/internals/design/backups.md). Failures throw `tool_error`.

#pragma once

#include "covey/client/archive/archive_progress.hpp"
#include "covey/client/archive/point_series.hpp"

namespace covey::client {

/// An idle keyspace gets a point this often.
inline constexpr uint64_t idle_point_period_ms = 300'000;
/// A point is overdue this long after three intervals.
inline constexpr uint64_t point_grace_ms = 60'000;
/// How far the times of a point and of a restore may differ unnoticed.
inline constexpr uint64_t gap_margin_ms = 5000;

/// How long a point of any policy stands after it was last known to be current.
inline uint64_t grace_of_interval_ms(uint64_t interval_s) {
  return 3000 * interval_s + gap_margin_ms;
}

struct point_choice {
  /// 0 if the time is before all points.
  uint64_t number = 0;
  /// Why the point may lack writes from long before the time. Empty if it
  /// stands for the time.
  std::string gap{};
  /// Not empty: a later point may be the right one, but is missing.
  std::string loss{};
};

/// The newest point whose time is not later. UINT64_MAX selects the newest one.
point_choice choose_point(const point_series& series, uint64_t time_ms);

/// Names the newest points if the archiver has stored more than the `newest`
/// that the series has. `progress` must have been read before that number.
std::string lost_points(const point_series& series,
                        const archive_progress& progress, uint64_t newest);

/// Why the point may differ from the cluster of its time. Empty if no
/// comparison suggests that.
std::string doubt_about(const point_series& series, uint64_t number);

/// The times after `from_ms` and before `to_ms` cannot be restored.
struct time_gap {
  uint64_t from_ms = 0;
  uint64_t to_ms = 0;
};

/// The gap that ends with the point, if there is one.
std::optional<time_gap> gap_before(const backup_manifest& point);
inline constexpr size_t max_listed_gaps = 100;
/// The newest gaps up to `point`, the newest first.
std::vector<time_gap> gaps_up_to(const point_series& series,
                                 backup_manifest point);

} // namespace covey::client
