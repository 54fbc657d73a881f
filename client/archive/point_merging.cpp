#include "covey/client/archive/point_merging.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/archive/point_times.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/common/interrupt.hpp"

#include <algorithm>

namespace covey::client {

namespace {

void write_merged(const point_series& series, const backup_chain& chain,
                  point_form form) {
  auto result = chain.back();
  result.point.base = chain.front().point.base;
  result.point.base_ms = chain.front().point.base_ms;
  series.write(result, form, [&](const part_target& to) {
    chain_reader rows{
      to.store, chain, {series.keyspace(), {}, form == point_form::merged}};
    part_writer out{to};
    uint64_t keys = 0;
    for (backup_row row; rows.next_or_throw(row);
         keys += row.begins_key() ? 1 : 0) {
      if (was_interrupted())
        throw tool_error{"interrupted"};
      out.add(row);
    }
    auto merged = chain.back().keyspaces.front();
    // A full point lets older ones expire, so it must not hide a lost key.
    if (form == point_form::full && keys != merged.keys)
      throw tool_error{result.id + " has " + std::to_string(keys)
                         + " keys instead of " + std::to_string(merged.keys),
                       tool_error::kind::damaged};
    merged.parts = out.finish();
    return merged;
  });
}

/// Whether an earlier run has a point that is still to be kept. The clock was
/// then behind when this point was dated. One in the future is misdated itself.
bool follows_recent_run(const point_series& series, uint64_t number,
                        uint64_t time_ms, uint64_t now_ms) {
  auto oldest = series.oldest();
  for (auto x = series.readable_up_to(number); x.point.run > oldest;) {
    x = series.readable_up_to(std::min(x.point.run, x.point.number) - 1);
    if (x.time_ms > time_ms && x.time_ms <= now_ms + point_grace_ms)
      return true;
  }
  return false;
}

} // namespace

void merge_point(const point_series& series, uint64_t number) {
  auto point = series.find(number, point_form::original);
  // A merged point has the format of its last point, and 4 is not written.
  if (!point || !point->is_checked || series.find(number, point_form::merged))
    return;
  constexpr auto wide = points_per_merge * points_per_merge;
  auto base = std::max({number - (number % wide == 0 ? wide : points_per_merge),
                        point->point.origin, series.full_up_to(number)});
  if (base + 1 < number)
    write_merged(series, chain_of(series, number, base), point_form::merged);
}

void renew_full_point(const point_series& series, uint64_t period_ms) {
  auto number = series.newest();
  if (number == 0)
    return;
  auto newest = series.read(number);
  // Format 4 is not written, so the renewal waits for the next point.
  if (!newest.is_checked)
    return;
  auto full = series.full_up_to(number);
  // A new chain does not count, because only this form lets points expire.
  auto full_ms = full != 0 ? series.read(full, point_form::full).time_ms
                           : newest.point.first_ms;
  // A wrong clock may have dated it in the future.
  if (newest.time_ms > full_ms + period_ms
      || full_ms > newest.time_ms + period_ms)
    write_merged(series, chain_of(series, number), point_form::full);
}

void expire_points(const point_series& series, uint64_t time_ms,
                   uint64_t now_ms) {
  // The points of the description have no base.
  if (series.keyspace().empty()) {
    auto number = choose_point(series, time_ms).number;
    if (!follows_recent_run(series, number, time_ms, now_ms))
      series.remove_before(number);
    return;
  }
  auto full = series.full_up_to(UINT64_MAX);
  while (full != 0
         && (series.read(full, point_form::full).time_ms > time_ms
             || follows_recent_run(series, full, time_ms, now_ms)))
    full = series.full_up_to(full - 1);
  if (full != 0)
    series.remove_before(full);
}

} // namespace covey::client
