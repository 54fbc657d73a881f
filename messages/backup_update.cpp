#include "covey/messages/backup_update.hpp"

#include "covey/core/base/check.hpp"

namespace covey {

wire::StatusRequest encode_backup_update(const backup_update& x) {
  wire::StatusRequest result;
  result.set_basic(true);
  auto& out = *result.mutable_completed_backup();
  if (const auto* backup = std::get_if<completed_backup>(&x.body)) {
    out.set_id(backup->id);
    out.set_keys(backup->keys);
    out.set_bytes(backup->bytes);
    out.set_incremental(backup->is_incremental);
    out.set_began_ms(backup->began_ms);
  } else if (const auto* report = std::get_if<points_report>(&x.body)) {
    *out.mutable_points() = report->points;
  } else if (const auto* update = std::get_if<mark_update>(&x.body)) {
    // A record without marks would be decoded as a completed backup.
    COVEY_CHECK(!update->marks.empty());
    out.mutable_standby_marks()->insert(update->marks.begin(),
                                        update->marks.end());
  } else {
    // Any value but 0 encodes a `cluster_id_request`.
    out.set_cluster_id(1);
  }
  return result;
}

std::optional<backup_update>
decode_backup_update(const wire::StatusRequest& in) {
  if (!in.has_completed_backup())
    return std::nullopt;
  const auto& x = in.completed_backup();
  if (x.cluster_id() != 0)
    return backup_update{cluster_id_request{}};
  if (const auto& marks = x.standby_marks(); !marks.empty())
    return backup_update{mark_update{{marks.begin(), marks.end()}}};
  if (x.has_points()) {
    points_report report{x.points()};
    // The node would store them, and nothing limits their size.
    report.points.DiscardUnknownFields();
    return backup_update{std::move(report)};
  }
  return backup_update{completed_backup{x.id(), x.keys(), x.bytes(),
                                        x.incremental(), x.began_ms()}};
}

} // namespace covey
