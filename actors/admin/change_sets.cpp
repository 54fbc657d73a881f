#include "covey/actors/admin/change_sets.hpp"

#include "covey/actors/admin/user_changes.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/ring/cluster_limits.hpp"

namespace covey {

namespace {

/// Far more than an epoch can hold.
constexpr int max_changed_keyspaces = 10'000;

/// Returns the refusal, if there is one.
std::optional<epoch_outcome> add_part(change_plan plan, core::change_set& out) {
  if (auto* outcome = std::get_if<epoch_outcome>(&plan))
    return std::move(*outcome);
  return std::visit(
    [&out](auto& x) -> std::optional<epoch_outcome> {
      if constexpr (std::is_constructible_v<core::change_set::part,
                                            decltype(x)>) {
        out.parts.emplace_back(std::move(x));
        return std::nullopt;
      } else {
        return epoch_failure(errc::change_refused,
                             "a split, merge or cancellation needs a request "
                             "of its own");
      }
    },
    std::get<core::epoch_change>(plan));
}

change_plan plan_settings(const wire::UserRequest& in,
                          const cluster_snapshot& cluster,
                          const settings_check& check) {
  core::change_settings change{{in.settings().begin(), in.settings().end()}};
  // Only the new values are checked, so that a stale one can be removed.
  core::cluster_settings added;
  for (const auto& [name, value] : change.values)
    if (!value.empty() || cluster.view.epoch().settings.count(name) == 0)
      added.emplace(name, value);
  auto error = check ? check(added) : "this node has no settings";
  for (const auto& [name, value] : added)
    if (core::is_cluster_limit(name) && !core::is_limit_of_leaders_only(name)
        && !allowed_features(cluster.node).has(core::feature::cluster_limits))
      error = name
              + " can be stored only after 'covey upgrade finish'; until then, "
                "set it in each node's configuration";
  if (!error.empty())
    return epoch_failure(errc::change_refused, error);
  return core::epoch_change{std::move(change)};
}

} // namespace

change_set_plan plan_change_set(const wire::UserRequest& in,
                                const cluster_snapshot& cluster,
                                const settings_check& check) {
  change_set_plan result;
  core::change_set set;
  if (in.has_description_hash())
    set.base = in.description_hash();
  std::optional<epoch_outcome> refusal;
  if (in.keyspaces_size() > max_changed_keyspaces)
    refusal = epoch_failure(errc::change_refused,
                            "too many keyspaces change; split the description");
  for (int i = 0; i < in.keyspaces_size() && !refusal; ++i) {
    const auto& request = in.keyspaces(i);
    auto part = translate_keyspace_change(request, cluster);
    refusal = add_part(std::move(part.plan), set);
    if (part.awaits_partitions && !in.dry_run())
      result.awaited.push_back(request.name());
    const auto* old = cluster.view.find_keyspace(request.name());
    if (part.effect == keyspace_effect::empties && old != nullptr
        && old->is_cache())
      result.removes_cache = true;
  }
  if (in.has_users() && !refusal)
    refusal = add_part(plan_user_change(in.users(), cluster), set);
  if (!in.settings().empty() && !refusal)
    refusal = add_part(plan_settings(in, cluster, check), set);
  result.whole
    = refusal ? keyspace_plan{std::move(*refusal)}
              : check_change({core::epoch_change{std::move(set)}}, cluster);
  return result;
}

} // namespace covey
