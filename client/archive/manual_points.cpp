// covey backup on a location that has points.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/description_recorder.hpp"
#include "covey/client/archive/point_merging.hpp"
#include "covey/client/archive/point_taker.hpp"
#include "covey/client/common/polling.hpp"

namespace covey::client {

namespace {

/// A running archiver may take a number first, and a point that finds damage
/// asks for a new chain.
void repeat_after_conflicts(const std::function<void(bool is_first)>& work) {
  constexpr int max_attempts = 10;
  for (int attempt = 1;; ++attempt)
    try {
      return work(attempt == 1);
    } catch (const tool_error& error) {
      if ((error.cause != tool_error::kind::conflict && !error.is_data_loss())
          || attempt == max_attempts)
        throw;
    }
}

backup_manifest take_point_now(archive_context& context,
                               const std::string& keyspace) {
  point_taker taker{context, keyspace};
  auto start_ms = context.now_ms();
  repeat_after_conflicts([&](bool is_first) {
    taker.load();
    // The archiver's point will do if it began to read after the start.
    const auto& point = taker.newest().point;
    if (is_first || std::max(point.base_ms, point.began_ms) <= start_ms
        || taker.checker().wanted_repair() != point_checker::repair::none)
      taker.take(true);
  });
  // Without an archiver, nothing else keeps the chain short.
  if (auto number = taker.newest().point.number; number % points_per_merge == 0)
    context.problems.attempt("merging " + keyspace, [&] {
      merge_point({context.location, keyspace}, number);
    });
  return taker.newest();
}

} // namespace

backup_manifest take_points_now(backup_arguments opts, client& kv,
                                backup_manifest wanted) {
  opts.full = false;
  archive_context context{opts, kv};
  context.describe();
  description_recorder description{context};
  description.load();
  if (auto interval_s = description.newest().point.interval_s; interval_s != 0)
    opts.interval_s = interval_s;
  uint64_t last_ms = 0;
  for (auto& ks : wanted.keyspaces) {
    auto point = take_point_now(context, ks.settings.name());
    ks = point.keyspaces.front();
    last_ms = std::max(last_ms, point.time_ms);
  }
  // The time of the description must select all points, which may be dated a
  // little ahead.
  sleep_unless_interrupted(gap_margin_ms, [&] {
    return context.now_ms() >= last_ms;
  });
  repeat_after_conflicts([&](bool) {
    description_recorder newest{context};
    newest.load();
    newest.record(context.describe(), newest.newest().point.is_secondary,
                  [&context](const std::string& name) {
                    return point_series{context.location, name}.newest() != 0;
                  });
    wanted.time_ms = std::max(last_ms, newest.newest().time_ms);
  });
  wanted.id = time_text(wanted.time_ms);
  return wanted;
}

} // namespace covey::client
