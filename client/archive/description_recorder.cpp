#include "covey/client/archive/description_recorder.hpp"

#include "covey/client/archive/backup_source.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr uint64_t default_keep_s = uint64_t{35} * 24 * 3600;

bool has_same_content(const backup_manifest& x, const backup_manifest& y) {
  auto fields = [](const backup_manifest& m) {
    const auto& p = m.point;
    return std::tie(m.description.text, m.description.secrets,
                    m.description.retired, m.is_checked, p.keep_s, p.interval_s,
                    p.cluster_id, p.new_keyspaces, p.is_secondary);
  };
  return fields(x) == fields(y);
}

} // namespace

void description_recorder::load() {
  if (described_epoch_ && clock::now() < loaded_ + context_.check_period())
    return;
  auto known_epoch = std::exchange(described_epoch_, std::nullopt);
  auto status = describe_with_id(opts_, context_.kv);
  auto owner = owner_of_points(context_.location);
  if (owner.point.number == 0)
    owner = owner_of_backups(context_.location);
  // This also stops the keyspaces' threads if the location has been swapped.
  if (owner.point.cluster_id != 0)
    context_.expect_cluster(owner.point.cluster_id);
  check_owner(context_.location, owner, status,
              opts_.keyspace_given ? opts_.request.keyspace : "");
  auto number = series_.newest();
  auto found = series_.readable_up_to(number);
  auto was_lost = std::exchange(
    is_lost_, found.point.number != number || number < newest_.point.number
                || (number == 0 && owner.point.number != 0));
  if (is_lost_ && !was_lost)
    context_.problems.note("the check of the description",
                           "it is missing or damaged; storing it again");
  if (!is_lost_ && found.time_ms == newest_.time_ms)
    described_epoch_ = known_epoch;
  if (found.point.number != 0)
    newest_ = found;
  newest_.point.number = number;
  loaded_ = clock::now();
}

void description_recorder::record(
  const wire::StatusReply& status, bool is_secondary,
  const std::function<bool(const std::string&)>& has_point) {
  auto next = manifest_of_cluster(opts_, status);
  const auto& old = newest_.point;
  auto& point = next.point;
  const auto& was_new = old.new_keyspaces;
  for (const auto& ks : next.keyspaces)
    if (const auto& name = ks.settings.name();
        !newest_.keyspaces.empty() && !has_point(name)
        && (newest_.find(name) == nullptr
            || std::count(was_new.begin(), was_new.end(), name) != 0))
      point.new_keyspaces.push_back(name);
  next.is_checked = true;
  point.is_secondary = is_secondary;
  auto now_ms = context_.now_ms();
  auto has_gone_back = now_ms + point_grace_ms < newest_.time_ms;
  if (described_epoch_ && status.epoch_number() <= *described_epoch_
      && !has_gone_back && point.new_keyspaces == was_new
      && is_secondary == old.is_secondary && newest_.is_checked)
    return;
  described_epoch_.reset();
  add_description(opts_, context_.kv, status, next);
  point.is_manual = !opts_.follows;
  // A last backup without the key must not cost the standby all its logins.
  if (point.is_manual && opts_.secrets_key.empty()) {
    next.description.secrets = newest_.description.secrets;
    next.description.retired_secrets = newest_.description.retired_secrets;
  }
  point.cluster_id = status.cluster_id();
  point.interval_s = opts_.interval_s;
  point.keep_s = opts_.keep_s != 0 ? opts_.keep_s
                 : old.keep_s != 0 ? old.keep_s
                                   : default_keep_s;
  point.location_id = old.location_id != 0
                        ? old.location_id
                        : context_.kv.new_request_id().high | 1;
  point.number = old.number + 1;
  point.run = has_gone_back ? point.number : old.run;
  next.time_ms = has_gone_back ? now_ms : std::max(now_ms, newest_.time_ms + 1);
  // Most epochs only move or split partitions.
  if (is_lost_ || has_gone_back || opts_.keyspace_given || point.is_manual
      || !has_same_content(next, newest_)) {
    context_.check_location();
    try {
      series_.write(next, point_form::original);
    } catch (const tool_error& error) {
      // `covey backup` has taken the number. The next call continues from that.
      if (error.cause == tool_error::kind::conflict && opts_.follows
          && series_.read(point.number).point.is_manual)
        return;
      throw;
    }
    newest_ = next;
    is_lost_ = false;
    context_.expect_cluster(point.cluster_id);
  }
  described_epoch_ = status.epoch_number();
}

} // namespace covey::client
