#include "covey/client/archive/point_times.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// The newest of the points from `first` to `last`, whose times ascend, that is
/// not later than the time. 0 if there is none.
uint64_t search_run(const point_series& series, uint64_t first, uint64_t last,
                    uint64_t time_ms) {
  // A lost manifest matters only if it may be the one that is wanted.
  std::map<uint64_t, tool_error> lost;
  uint64_t result = 0;
  for (auto end = last + 1; first < end;) {
    auto middle = first + (end - first) / 2;
    auto number = middle;
    while (lost.count(number) != 0)
      ++number;
    try {
      auto found_ms = number < end ? series.read(number).time_ms : UINT64_MAX;
      if (found_ms == time_ms)
        return number;
      if (found_ms > time_ms)
        end = middle;
      else
        first = (result = number) + 1;
    } catch (const tool_error& error) {
      if (!error.is_data_loss())
        throw;
      lost.emplace(number, error);
    }
  }
  if (auto i = lost.find(first); i != lost.end())
    throw tool_error{i->second.what()
                       + (result == 0
                            ? ""
                            : "; the point before it is of "
                                + time_text(series.read(result).time_ms)),
                     i->second.cause};
  return result;
}

/// The last time that the point stands for.
uint64_t end_of_point(const point_series& series, const backup_manifest& x,
                      const archive_progress& progress, bool is_newest) {
  if (series.keyspace().empty())
    return UINT64_MAX;
  // Before 0.7.0, a scan was stored with a grace of days, or with none.
  if (!is_linearizable(x.keyspaces.front().settings) && x.point.began_ms == 0) {
    point_series descriptions{series.location(), {}};
    return x.time_ms
           + grace_of_interval_ms(
             descriptions.readable_up_to(descriptions.newest())
               .point.interval_s);
  }
  if (is_newest && x.is_checked)
    return progress.current_ms(x) + x.point.grace_ms;
  auto next = is_newest ? x : series.readable_up_to(x.point.number + 1);
  if (next.point.number > x.point.number && next.point.gap_from_ms != 0)
    return next.point.gap_from_ms;
  if (x.is_checked)
    return complete_ms(x) + x.point.grace_ms;
  // Format 4 records no gaps, but has a point even of an idle keyspace.
  return x.time_ms + idle_point_period_ms + point_grace_ms;
}

std::string point_name(const backup_manifest& x) {
  return "point:" + std::to_string(x.point.number) + " of "
         + time_text(x.time_ms);
}

} // namespace

std::string lost_points(const point_series& series,
                        const archive_progress& progress, uint64_t newest) {
  auto known = progress.keyspaces.find(series.keyspace());
  if (known == progress.keyspaces.end() || known->second.number <= newest)
    return {};
  return "the points of keyspace " + series.keyspace()
         + " from point:" + std::to_string(newest + 1) + " on are missing in '"
         + series.store().path_of() + "'";
}

point_choice choose_point(const point_series& series, uint64_t time_ms) {
  auto progress = series.keyspace().empty() ? archive_progress{}
                                            : read_progress(series.location());
  auto newest = series.newest();
  auto loss = lost_points(series, progress, newest);
  if (newest == 0 || time_ms == UINT64_MAX)
    return {newest, {}, loss};
  auto oldest = std::max<uint64_t>(series.oldest(), 1);
  backup_manifest closest;
  std::vector<backup_manifest> standing;
  uint64_t standing_since_ms = 0;
  // A new run begins whenever the clock has gone back.
  for (auto last = newest; last >= oldest;) {
    auto first = std::max(oldest, series.readable_up_to(last).point.run);
    auto number = search_run(series, first, last, time_ms);
    last = std::min(first, last) - 1;
    if (number == 0)
      continue;
    auto found = series.read(number);
    if (found.time_ms == time_ms)
      return {number};
    if (number == newest && !loss.empty())
      return {number, {}, loss};
    if (found.time_ms > closest.time_ms)
      closest = found;
    auto end_ms = end_of_point(series, found, progress, number == newest);
    // The grace of a point does not reach into the next run.
    if (found.time_ms < standing_since_ms)
      end_ms -= found.point.grace_ms;
    if (time_ms > end_ms)
      continue;
    standing.push_back(std::move(found));
    if (last >= oldest)
      standing_since_ms = series.readable_up_to(first).time_ms;
  }
  if (closest.point.number == 0 || series.keyspace().empty())
    return {closest.point.number};
  if (standing.empty())
    return {closest.point.number, "the points of keyspace " + series.keyspace()
                                    + " have a gap at " + time_text(time_ms)
                                    + ", which follows " + point_name(closest)};
  if (standing.size() == 1)
    return {standing.front().point.number};
  return {standing.front().point.number,
          "the clock has shown " + time_text(time_ms) + " twice, and keyspace "
            + series.keyspace() + " then had " + point_name(standing[1])
            + " and later " + point_name(standing[0])};
}

std::string doubt_about(const point_series& series, uint64_t number) {
  auto newest = series.readable_up_to(series.newest()).point;
  if (number <= newest.doubted_after || number >= newest.doubted_before)
    return {};
  return "the archiver has found a difference between keyspace "
         + series.keyspace() + " and its points, which began after point:"
         + std::to_string(newest.doubted_after)
         + " and ends with point:" + std::to_string(newest.doubted_before);
}

std::optional<time_gap> gap_before(const backup_manifest& point) {
  auto from_ms = point.point.gap_from_ms;
  return from_ms != 0 && from_ms < point.time_ms
           ? std::optional{time_gap{from_ms, point.time_ms}}
           : std::nullopt;
}

std::vector<time_gap> gaps_up_to(const point_series& series,
                                 backup_manifest point) {
  std::vector<time_gap> result;
  auto oldest = series.oldest();
  // Points from before the clock went back may be dated in the future.
  auto newest_ms = point.time_ms;
  for (size_t i = 0; i <= max_listed_gaps && point.point.number > oldest; ++i) {
    if (auto gap = gap_before(point);
        gap && gap->to_ms <= newest_ms && result.size() < max_listed_gaps)
      result.push_back(*gap);
    auto earlier = std::min(point.point.last_gap, point.point.number - 1);
    point
      = earlier > oldest ? series.readable_up_to(earlier) : backup_manifest{};
  }
  return result;
}

} // namespace covey::client
