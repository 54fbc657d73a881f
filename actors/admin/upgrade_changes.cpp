#include "covey/actors/admin/upgrade_changes.hpp"

#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/messages/epoch_frames.hpp"

namespace covey {

namespace {

std::string already_at_version(uint32_t version) {
  return "the cluster version is already " + core::release_of(version);
}

} // namespace

wire::UpgradeStatus upgrade_status(const cluster_snapshot& cluster) {
  wire::UpgradeStatus out;
  const auto& version = cluster.node.cluster.version;
  if (version.offer != 0)
    return out;
  out.set_level(version.current);
  out.set_cluster_version(core::release_of(out.level()));
  const auto& epoch = cluster.view.epoch();
  auto members = member_versions_of(epoch, cluster.node);
  auto newest = core::newest_installed(epoch, members);
  out.set_unfinished(out.level() < newest);
  if (out.unfinished())
    out.set_obstacle(core::obstacle_to_version(newest, epoch, members).text);
  return out;
}

bool upgrade_awaits_connections(const cluster_snapshot& cluster) {
  const auto& epoch = cluster.view.epoch();
  return cluster.node.cluster.version.current < core::newest_epoch_format
         && core::obstacle_to_version(core::newest_epoch_format, epoch,
                                      member_versions_of(epoch, cluster.node))
              .is_temporary;
}

change_plan plan_upgrade(const wire::MemberRequest& in,
                         const cluster_snapshot& cluster) {
  const auto& epoch = cluster.view.epoch();
  const auto& me = cluster.view.at(cluster.node.self);
  if (me.state == core::member_state::removed)
    return epoch_failure(errc::shutting_down, {});
  auto members = member_versions_of(epoch, cluster.node);
  auto target = in.release().empty() ? core::newest_installed(epoch, members)
                                     : core::level_of_release(in.release());
  if (!target)
    return epoch_failure(errc::change_refused,
                         me.name + " knows no such release as "
                           + in.release().substr(0, 20) + "; its newest is "
                           + core::release_of(core::newest_epoch_format)
                           + " (check the version, or upgrade every member)");
  const uint32_t current = cluster.node.cluster.version.current;
  // If no epoch has the version yet, a member may have lost its record of it.
  auto common = std::max(epoch.version,
                         std::min(current, core::lowest_offer(epoch, members)));
  if (*target <= common) {
    epoch_outcome unchanged;
    unchanged.id = epoch.id;
    unchanged.plan = already_at_version(current);
    if (*target < current)
      unchanged.plan += ", and cannot be lowered";
    return unchanged;
  }
  if (auto obstacle = core::obstacle_to_version(*target, epoch, members);
      !obstacle.text.empty())
    return epoch_failure(errc::change_refused, obstacle.text);
  core::raise_version change{*target, {}};
  for (const auto& m : epoch.members)
    change.checked.push_back(m.id);
  return core::epoch_change{std::move(change)};
}

wire::MemberReply describe_upgrade(const wire::MemberRequest& in,
                                   const epoch_outcome& outcome) {
  wire::MemberReply out;
  out.set_id(in.id());
  to_wire(outcome, out);
  if (!outcome.made || !outcome.before)
    return out;
  out.set_plan(std::string{"the cluster version "}
               + (in.dry_run() ? "would be " : "is now ")
               + core::release_of(outcome.made->version));
  for (auto& line : core::irreversible_effects(outcome.before->version,
                                               outcome.made->version))
    out.add_warnings(std::move(line));
  // A concurrent request has raised the version first.
  if (out.warnings().empty())
    out.set_plan(already_at_version(outcome.made->version));
  return out;
}

} // namespace covey
