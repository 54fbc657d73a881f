#include "covey/actors/admin/keyspace_changes.hpp"

#include "covey/actors/admin/clock_skew.hpp"
#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace covey {

namespace {

/// An upper bound for the skew between two synchronized clocks.
constexpr uint64_t normal_clock_skew_us = 200'000;

/// A time that no member's clock has reached yet.
uint64_t after_all_clocks_us(const cluster_snapshot& cluster) {
  int64_t skew = 0;
  for (core::member_index m = 0; m < cluster.view.members(); ++m)
    skew = std::max(skew, std::abs(clock_ahead_us(cluster.node, m)));
  return cluster.node.date_us() + normal_clock_skew_us
         + 2 * static_cast<uint64_t>(skew);
}

/// Empty if the keyspace's partitions can probably be closed at once. A closing
/// keyspace serves nothing, so it should not have to wait for any of them.
std::string why_not_closable(const core::placed_keyspace& ks,
                             const cluster_snapshot& cluster) {
  core::partition_placement placement{cluster.view};
  for (const auto& partition : core::partition_ranges(ks)) {
    auto voters = placement.members(ks, partition.id).voters;
    auto down = std::count_if(voters.begin(), voters.end(), [&](auto m) {
      return cluster.liveness.state_of(m) == core::health::down;
    });
    if (2 * static_cast<size_t>(down) >= voters.size())
      return "partition " + std::to_string(partition.id) + " of keyspace "
             + ks.name + " has no majority of its replicas up";
  }
  return {};
}

/// A new keyspace gets the defaults of a Redis database also if only the node's
/// settings make it one.
wire::KeyspaceRequest with_redis_policy(wire::KeyspaceRequest in,
                                        const cluster_snapshot& cluster) {
  auto databases
    = core::served_keyspaces(cluster.view.epoch(), cluster.node.ports)
        .databases;
  if (in.alter() || !in.policy().empty())
    return in;
  auto served = in;
  if (in.serves().empty()
      && std::count(databases.begin(), databases.end(), in.name()) > 0)
    served.set_serves("redis:0");
  if (core::database_of_port(served.serves()))
    in.set_policy(options_for_port(served)["policy"]);
  return in;
}

} // namespace

keyspace_plan translate_keyspace_change(const wire::KeyspaceRequest& request,
                                        const cluster_snapshot& cluster) {
  auto in = with_default_replication(with_redis_policy(request, cluster),
                                     cluster.view.epoch());
  std::string error;
  auto change = in.cancel() ? cancel_of(in, cluster.view.epoch(), error)
                            : change_of(in, error);
  if (!change)
    return {epoch_failure(errc::change_refused, error)};
  const auto* existing = cluster.view.find_keyspace(in.name());
  auto effect = keyspace_effect::none;
  auto awaits_partitions = false;
  if (auto* emptied = std::get_if<core::empty_keyspace>(&*change)) {
    emptied->emptied_us = after_all_clocks_us(cluster);
    effect = keyspace_effect::empties;
    if (existing != nullptr && existing->instance != 0 && !emptied->force)
      error = why_not_closable(*existing, cluster);
    if (!error.empty())
      return {epoch_failure(
        errc::unavailable,
        error
          + "; nothing was changed. Start the missing "
            "members, or add --force if they are stopped for good")};
    awaits_partitions = true;
  } else if (auto* added = std::get_if<core::add_keyspace>(&*change)) {
    added->what.has_default_replication = request.replication().empty();
    added->what.emptied_us = after_all_clocks_us(cluster);
    if (existing != nullptr && (existing->removed || added->replaces))
      effect = keyspace_effect::empties;
  } else if (auto* altered = std::get_if<core::alter_keyspace>(&*change)) {
    if (existing != nullptr && existing->is_linearizable()
        && (altered->read_only || altered->standby || altered->default_ttl_s
            || altered->eviction || (altered->max_mb && existing->evicts())
            || !altered->feed.empty() || altered->splits.what
            || altered->splits.transactions.has_value())) {
      effect = keyspace_effect::changes_admission;
      awaits_partitions = true;
    }
    if (altered->replication && existing != nullptr && !existing->is_cache()
        && *altered->replication != existing->replication)
      effect = keyspace_effect::changes_replication;
    else if (altered->sharding && existing != nullptr && existing->is_cache())
      effect = keyspace_effect::changes_admission;
  }
  // After the reply, a client can use the port on any node.
  if ((in.has_serves() || in.has_standby()) && effect == keyspace_effect::none)
    effect = keyspace_effect::changes_admission;
  return {std::move(*change), effect, awaits_partitions && !in.dry_run()};
}

keyspace_plan check_change(keyspace_plan x, const cluster_snapshot& cluster) {
  const auto* change = std::get_if<core::epoch_change>(&x.plan);
  if (change == nullptr)
    return x;
  auto draft = core::draft_next(cluster.view.epoch(), *change);
  if (!draft.next) {
    // The retry of a committed change still waits for the partitions.
    auto refusal = epoch_failure(errc::change_refused, draft.error);
    refusal.before = cluster.view.epoch_handle();
    refusal.is_unchanged = draft.is_unchanged;
    x.plan = std::move(refusal);
    return x;
  }
  auto error
    = core::judge_ports(cluster.view.epoch(), *draft.next, cluster.node.ports)
        .refusal;
  if (!error.empty())
    return {epoch_failure(errc::change_refused, error)};
  return x;
}

keyspace_plan plan_keyspace_change(const wire::KeyspaceRequest& in,
                                   const cluster_snapshot& cluster) {
  return check_change(translate_keyspace_change(in, cluster), cluster);
}

bool awaits_view(const cluster_snapshot& cluster) {
  auto stored = cluster.node.cluster.history();
  return !stored->epochs.empty()
         && cluster.view.id() < stored->epochs.back().id;
}

std::optional<core::move_sizes>
replication_moves(const core::epoch& epoch, const std::string& keyspace,
                  const core::cluster_space& space) {
  const auto* ks = epoch.find_keyspace(keyspace);
  if (ks == nullptr)
    return std::nullopt;
  auto group = core::id_of_group(core::group_of(*ks));
  for (const auto& change : epoch.changes)
    if (change.member == group)
      return core::moves_of_change(epoch, group, space);
  return std::nullopt;
}

bool is_cutoff_safe(uint64_t emptied_us, const cluster_snapshot& cluster) {
  for (core::member_index m = 0; m < cluster.view.members(); ++m)
    if (core::holds_slots(cluster.view.at(m)) && m != cluster.node.self
        && cluster.liveness.state_of(m) == core::health::down)
      return cluster.node.date_us() > emptied_us + normal_clock_skew_us;
  return true;
}

bool adopted_by_live_members(uint64_t epoch_number,
                             const cluster_snapshot& cluster) {
  for (core::member_index m = 0; m < cluster.view.members(); ++m)
    if (core::holds_slots(cluster.view.at(m)) && m != cluster.node.self
        && cluster.liveness.state_of(m) != core::health::down
        && cluster.liveness.moving(m).adopted < epoch_number)
      return false;
  return cluster.view.id().number >= epoch_number;
}

} // namespace covey
