#include "covey/client/archive/backup_choice.hpp"

#include "covey/client/archive/point_series.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/common/warnings.hpp"

#include <algorithm>

namespace covey::client {

namespace {

[[noreturn]] void refuse_choice(const std::string& why) {
  throw backup_error{why, backup_error::kind::usage};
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

/// Sets `why_none` instead if the time is too early.
chosen_backup points_at(backup_location& location, uint64_t time_ms,
                        const keyspace_filter& is_wanted,
                        std::string& why_none) {
  point_series descriptions{location, {}};
  auto number = descriptions.at(time_ms);
  // A keyspace's oldest point can outlast the description of its time.
  if (number == 0 && descriptions.oldest() > 1)
    number = descriptions.oldest();
  if (number == 0) {
    if (!point_series::keyspaces_in(location).empty()
        && descriptions.newest() == 0)
      throw backup_error{"'" + location.store().path_of("points/cluster")
                         + "' is missing"};
    return {};
  }
  chosen_backup result;
  auto last = descriptions.read(number);
  const auto& added = last.point.new_keyspaces;
  for (auto& ks : std::exchange(last.keyspaces, {})) {
    if (!is_wanted(ks.settings))
      continue;
    point_series series{location, ks.settings.name()};
    const auto& name = series.keyspace();
    auto chain = series.chain(series.at(time_ms));
    if (chain.empty() && std::count(added.begin(), added.end(), name) != 0) {
      print_warning(
        "restore", "keyspace " + name
                     + " is left out, because it was new and had no point yet");
      continue;
    }
    if (chain.empty()) {
      why_none = "keyspace " + name + " has no point";
      return {};
    }
    const auto& saved = chain.back().keyspaces.front();
    // The description may have newer settings than an idle keyspace's point.
    last.keyspaces.push_back({has_same_layout(ks.settings, saved.settings)
                                ? ks.settings
                                : saved.settings,
                              saved.keys,
                              {}});
    last.time_ms
      = std::max(last.time_ms, result.times[name] = chain.back().time_ms);
    result.chain.insert(result.chain.end(), chain.begin(), chain.end());
  }
  last.id = time_text(last.time_ms);
  result.chain.push_back(std::move(last));
  return result;
}

} // namespace

chosen_backup choose_backup(backup_location& location,
                            const common_arguments& opts,
                            const choice_arguments& choice,
                            const keyspace_filter& is_wanted) {
  std::vector<std::string> ids;
  try {
    ids = location.backups();
  } catch (const backup_error& error) {
    if (!error.is_data_loss())
      throw;
    refuse_choice(error.what());
  }
  auto where = " in '" + location.store().path_of() + "'";
  if (std::count(ids.begin(), ids.end(), choice.at) != 0
      || choice.at.rfind(table_backups_folder, 0) == 0)
    return backup_by_id(location, choice, choice.at);
  auto time_ms
    = choice.at.empty() ? UINT64_MAX : parse_time(choice.at, wall_clock_ms());
  if (!time_ms)
    refuse_choice("there is no backup " + choice.at + where
                  + "; give an ID from 'covey verify', a time "
                    "with its zone such as 2027-01-05T14:03:00Z, or an age in "
                    "one unit such as 90m");
  std::string why_none = "there is no backup";
  auto result = points_at(
    location, *time_ms,
    [&](const wire::KeyspaceStatus& ks) {
      return (!opts.keyspace_given || ks.name() == opts.request.keyspace)
             && (!is_wanted || is_wanted(ks));
    },
    why_none);
  auto points_ms = result.chain.empty() ? 0 : result.chain.back().time_ms;
  // A wrong time zone or an unset variable would restore the accident itself.
  constexpr uint64_t clock_tolerance_ms = 60'000;
  if (choice.at.empty()
        ? choice.has_at && points_ms != 0
        : *time_ms > std::max(wall_clock_ms(), points_ms) + clock_tolerance_ms)
    refuse_choice("--at is empty or in the future; it is now "
                  + time_text(wall_clock_ms()));
  for (auto id = ids.rbegin();
       id != ids.rend() && start_of_backup(*id) >= points_ms; ++id) {
    if (start_of_backup(*id) > *time_ms)
      continue;
    auto whole = backup_by_id(location, choice, *id);
    auto end_ms = std::max(whole.chain.back().time_ms, start_of_backup(*id));
    for (const auto& ks : whole.chain.back().keyspaces)
      if (!choice.at.empty() || points_ms != 0)
        whole.times[ks.settings.name()] = end_ms;
    if (end_ms <= *time_ms)
      return whole;
  }
  if (result.chain.empty())
    refuse_choice(
      why_none + where
      + (choice.at.empty()
           ? ""
           : " up to " + time_text(*time_ms)
               + "; 'covey verify --list' shows the restorable times"));
  return result;
}

} // namespace covey::client
