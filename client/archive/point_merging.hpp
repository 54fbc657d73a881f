// Keeps chains short and deletes expired points, from the archive alone.

#pragma once

#include "covey/client/archive/point_series.hpp"

namespace covey::client {

/// Writes the merged form of a point, unless it exists or would save nothing.
/// `number` is a multiple of `points_per_merge`.
void merge_point(const point_series& series, uint64_t number);

/// Writes the full form of the newest point if the last one is `period_ms`
/// older.
void renew_full_point(const point_series& series, uint64_t period_ms);

/// Deletes what no restore to `time_ms` or later needs.
void expire_points(const point_series& series, uint64_t time_ms,
                   uint64_t now_ms);

} // namespace covey::client
