#include "covey/client/archive/backup_choice.hpp"

#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/point_chain.hpp"
#include "covey/client/archive/point_times.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/base/parsing.hpp"

#include <algorithm>

namespace covey::client {

namespace {

[[noreturn]] void refuse_choice(const std::string& why) {
  throw tool_error{why, tool_error::kind::usage};
}

chosen_backup backup_by_id(backup_location& location,
                           const choice_arguments& choice,
                           const std::string& id) {
  chosen_backup result;
  result.chain = location.chain(id, result.damage);
  if (result.chain.empty() || (!result.damage.empty() && !choice.skips_damage))
    refuse_choice(result.damage);
  return result;
}

/// The N of point:N, or 0.
uint64_t point_number_in(std::string_view at) {
  return core::take_until(at, ':') == "point"
           ? core::to_number<uint64_t>(at).value_or(0)
           : 0;
}

/// Chooses the description and one point of each wanted keyspace.
class point_selection {
public:
  point_selection(backup_location& location, const common_arguments& opts,
                  const choice_arguments& choice)
    : location_(location), opts_(opts), choice_(choice) {}

  backup_manifest description_at(uint64_t time_ms);
  /// The chain is empty if the time is too early.
  chosen_backup at(uint64_t time_ms, const keyspace_filter& is_wanted);

  std::string why_none = "there is no backup";
  /// Of the first keyspace whose point does not stand for the time.
  std::string gap;

private:
  /// Has the keyspaces of all series, and no settings of the cluster.
  backup_manifest description_from_points(const std::string& damage);
  backup_chain chain_at(const point_series& series, uint64_t time_ms);

  backup_location& location_;
  const common_arguments& opts_;
  const choice_arguments& choice_;
  std::string damage_;
};

backup_manifest
point_selection::description_from_points(const std::string& damage) {
  auto result = owner_of_points(location_);
  if (result.point.number == 0)
    return result;
  if (!choice_.skips_damage && !opts_.keyspace_given && !choice_.is_data_only)
    throw tool_error{
      damage
        + "; add --data-only to restore the keyspaces without their ports, "
          "quotas and users",
      tool_error::kind::damaged};
  // A follower reads the description again and again.
  if (static std::string last; std::exchange(last, damage) != damage)
    print_warning(opts_.command,
                  damage + "; using the settings that the points have");
  result.description = {};
  result.keyspaces.clear();
  result.point.new_keyspaces.clear();
  for (const auto& name : point_series::keyspaces_in(location_)) {
    point_series series{location_, name};
    if (auto x = series.readable_up_to(series.newest()); x.point.number != 0) {
      result.keyspaces.push_back(x.keyspaces.front());
      result.point.new_keyspaces.push_back(name);
    }
  }
  result.time_ms = 0;
  return result;
}

backup_manifest point_selection::description_at(uint64_t time_ms) {
  point_series descriptions{location_, {}};
  try {
    auto number = choose_point(descriptions, time_ms).number;
    // A keyspace's oldest point can outlast the description of its time.
    if (number == 0 && descriptions.oldest() > 1)
      number = descriptions.oldest();
    if (number != 0)
      return descriptions.read(number);
    if (descriptions.newest() != 0)
      return {};
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return description_from_points(error.what());
  }
  return description_from_points(
    "'" + location_.store().path_of("points/cluster") + "' is missing");
}

backup_chain point_selection::chain_at(const point_series& series,
                                       uint64_t time_ms) {
  point_choice point{point_number_in(choice_.at)};
  if (point.number == 0)
    point = choose_point(series, time_ms);
  if (!point.loss.empty() && !choice_.skips_damage)
    throw tool_error{point.loss
                       + "; add --skip-damaged to use the point before",
                     tool_error::kind::missing};
  if (!point.loss.empty())
    damage_ = point.loss;
  if (gap.empty())
    gap = point.gap;
  if (auto doubt
      = time_ms != UINT64_MAX ? doubt_about(series, point.number) : "";
      !doubt.empty() && !choice_.skips_damage)
    throw tool_error{doubt + "; add --skip-damaged to use the point anyway",
                     tool_error::kind::damaged};
  return restorable_chain(series, point.number, 0,
                          choice_.skips_damage ? &damage_ : nullptr);
}

chosen_backup point_selection::at(uint64_t time_ms,
                                  const keyspace_filter& is_wanted) {
  auto last = description_at(time_ms);
  if (last.point.number == 0)
    return {};
  // This is the ID that `covey backup` has printed, however long it took.
  auto is_manual_backup = last.point.is_manual && last.time_ms == time_ms;
  auto described_ms = last.time_ms;
  chosen_backup result;
  const auto& added = last.point.new_keyspaces;
  for (auto& ks : std::exchange(last.keyspaces, {})) {
    const auto& name = ks.settings.name();
    if (!is_wanted(ks.settings))
      continue;
    auto chain = chain_at({location_, name}, time_ms);
    if (chain.empty() && std::count(added.begin(), added.end(), name) != 0) {
      if (gap.empty() && described_ms != 0 && time_ms != UINT64_MAX
          && time_ms
               > described_ms + grace_of_interval_ms(last.point.interval_s))
        gap = "keyspace " + name + " had no point yet at " + time_text(time_ms);
      print_warning(
        "restore", "keyspace " + name
                     + " is left out, because it was new and had no point yet");
      continue;
    }
    if (chain.empty()) {
      why_none = "keyspace " + name + " has no point";
      return {};
    }
    if (!other_source(last, chain.back()).empty())
      throw tool_error{"'" + location_.store().path_of(chain.back().id)
                         + ".json' is a point of another cluster",
                       tool_error::kind::damaged};
    const auto& saved = chain.back().keyspaces.front();
    // The description may have newer settings than an idle keyspace's point.
    last.keyspaces.push_back({has_same_layout(ks.settings, saved.settings)
                                ? ks.settings
                                : saved.settings,
                              saved.keys,
                              {}});
    result.times[name] = complete_ms(chain.back());
    last.time_ms = std::max(last.time_ms, chain.back().time_ms);
    result.chain.insert(result.chain.end(), chain.begin(), chain.end());
  }
  if (is_manual_backup)
    gap.clear();
  last.id
    = point_number_in(choice_.at) != 0 ? choice_.at : time_text(last.time_ms);
  result.chain.push_back(std::move(last));
  result.damage = damage_;
  return result;
}

uint64_t time_of_choice(backup_location& location, const common_arguments& opts,
                        const choice_arguments& choice) {
  if (choice.at.empty())
    return UINT64_MAX;
  if (auto number = point_number_in(choice.at); number != 0) {
    if (!opts.keyspace_given)
      refuse_choice("each keyspace numbers its own points; add --keyspace");
    return point_series{location, opts.request.keyspace}.read(number).time_ms;
  }
  if (auto time_ms = parse_time(choice.at, wall_clock_ms()))
    return *time_ms;
  refuse_choice("there is no backup " + choice.at + " in '"
                + location.store().path_of()
                + "'; give an ID from 'covey verify', a time "
                  "with its zone such as 2027-01-05T14:03:00Z, or an age in "
                  "one unit such as 90m");
}

/// The newest backup that is not a point, began at `from_ms` or later, and
/// ended by `time_ms`. Its chain is empty if there is none.
chosen_backup backup_between(backup_location& location,
                             const choice_arguments& choice,
                             const std::vector<std::string>& ids,
                             uint64_t from_ms, uint64_t time_ms) {
  for (auto id = ids.rbegin();
       id != ids.rend() && start_of_backup(*id) >= from_ms; ++id) {
    if (start_of_backup(*id) > time_ms)
      continue;
    auto whole = backup_by_id(location, choice, *id);
    // Older releases let any cluster add a backup to a location with points.
    if (auto owner = owner_of_points(location);
        owner.point.number != 0
        && !other_source(owner, whole.chain.back()).empty()) {
      print_warning("restore", "backup " + *id
                                 + " is ignored, because it is not of the "
                                   "cluster or keyspaces of the points");
      continue;
    }
    auto end_ms = std::max(whole.chain.back().time_ms, start_of_backup(*id));
    for (const auto& ks : whole.chain.back().keyspaces)
      if (!choice.at.empty() || from_ms != 0)
        whole.times[ks.settings.name()] = start_of_backup(*id);
    if (end_ms <= time_ms)
      return whole;
  }
  return {};
}

} // namespace

backup_manifest newest_description(backup_location& location,
                                   const common_arguments& opts,
                                   bool may_lack_settings) {
  choice_arguments choice;
  choice.is_data_only = may_lack_settings;
  return point_selection{location, opts, choice}.description_at(UINT64_MAX);
}

chosen_backup choose_backup(backup_location& location,
                            const common_arguments& opts,
                            const choice_arguments& choice,
                            const keyspace_filter& is_wanted) {
  std::vector<std::string> ids;
  try {
    ids = location.backups();
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    refuse_choice(error.what());
  }
  if (std::count(ids.begin(), ids.end(), choice.at) != 0
      || choice.at.rfind(table_backups_folder, 0) == 0)
    return backup_by_id(location, choice, choice.at);
  auto time_ms = time_of_choice(location, opts, choice);
  point_selection points{location, opts, choice};
  auto result = points.at(time_ms, [&](const wire::KeyspaceStatus& ks) {
    return (!opts.keyspace_given || ks.name() == opts.request.keyspace)
           && (!is_wanted || is_wanted(ks));
  });
  auto points_ms = result.chain.empty() ? 0 : result.chain.back().time_ms;
  // A wrong time zone or an unset variable would restore the accident itself.
  constexpr uint64_t clock_tolerance_ms = 60'000;
  if (choice.at.empty()
        ? choice.has_at && points_ms != 0
        : time_ms > std::max(wall_clock_ms(), points_ms) + clock_tolerance_ms)
    refuse_choice("--at is empty or in the future; it is now "
                  + time_text(wall_clock_ms()));
  if (point_number_in(choice.at) != 0)
    ids.clear();
  if (auto whole = backup_between(location, choice, ids, points_ms, time_ms);
      !whole.chain.empty()) {
    result = std::move(whole);
    if (result.chain.back().time_ms + gap_margin_ms >= time_ms)
      points.gap.clear();
  }
  if (result.chain.empty())
    refuse_choice(
      points.why_none + " in '" + location.store().path_of() + "'"
      + (choice.at.empty()
           ? ""
           : " up to " + time_text(time_ms)
               + "; 'covey verify --list' shows the restorable times"));
  if (!points.gap.empty() && !choice.accepts_earlier)
    refuse_choice(points.gap
                  + "; add --accept-earlier to use the older data, or choose "
                    "a time that 'covey verify --list' shows");
  return result;
}

} // namespace covey::client
