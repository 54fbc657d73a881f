// covey backup on a location that an archiver writes to.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/point_taker.hpp"

namespace covey::client {

namespace {

/// The archiver may take the number first, with a point that is recent enough.
backup_manifest take_point_now(archive_context& context,
                               const std::string& keyspace) {
  constexpr int max_attempts = 10;
  point_taker taker{context, keyspace};
  auto start_ms = context.now_ms();
  for (int attempt = 1;; ++attempt)
    try {
      taker.load();
      // Only a point that follows one from after the start has pinned later.
      if (attempt == 1 || taker.newest().point.base_ms <= start_ms)
        taker.take(true);
      return taker.newest();
    } catch (const tool_error& error) {
      if (error.cause != tool_error::kind::conflict || attempt == max_attempts)
        throw;
    }
}

} // namespace

backup_manifest take_points_now(const backup_arguments& opts, client& kv,
                                backup_manifest wanted) {
  archive_context context{opts, kv};
  context.describe();
  for (auto& ks : wanted.keyspaces) {
    auto point = take_point_now(context, ks.settings.name());
    ks = point.keyspaces.front();
    wanted.time_ms = std::max(wanted.time_ms, point.time_ms);
  }
  wanted.id = time_text(wanted.time_ms);
  return wanted;
}

} // namespace covey::client
