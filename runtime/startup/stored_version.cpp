#include "covey/runtime/startup/stored_version.hpp"

#include "covey/core/cluster/ring/releases.hpp"
#include "covey/messages/status/upgrade_state.hpp"
#include "covey/runtime/startup/applicant.hpp"
#include "covey/runtime/startup/listening.hpp"
#include "covey/runtime/startup/store_check.hpp"
#include "covey/runtime/startup/waiting_notice.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/member_file.hpp"
#include "covey/storage/migration/old_layouts.hpp"
#include "covey/storage/migration/store_rewrite.hpp"
#include "covey/storage/migration/store_swap.hpp"

#include <spdlog/spdlog.h>

#include <cerrno>
#include <unistd.h>

namespace covey::runtime {

namespace {

/// DO NOT CHANGE: docs/internals/format/member.md.
std::string new_marker_in(const std::string& directory) {
  return directory + "/NEW";
}

/// What that file holds while a start changes the boot generation.
constexpr std::string_view starting_mark = "starting";

enum class directory_age : uint8_t { has_version, is_new, is_too_old };

uint32_t version_in(const std::optional<storage::member_mark>& mark) {
  if (!mark)
    return 0;
  return std::max(mark->cluster_version,
                  mark->epoch ? mark->epoch->version : 0);
}

directory_age age_of(const std::string& directory, uint32_t stored) {
  if (stored != 0)
    return directory_age::has_version;
  // Any one of these shows a store, which may have lost the others.
  if (!storage::file_exists(directory + "/" + storage::marker_file::name)
      && !storage::file_exists(directory + "/" + storage::layout_file)
      && !storage::has_unfinished_swap(directory))
    return directory_age::is_new;
  storage::failure ignored;
  auto text = storage::read_file(new_marker_in(directory), ignored);
  if (!text)
    return directory_age::is_too_old;
  // The marker names the last start, so it expires when an older release runs.
  // The store reports a MARKERS that cannot be read.
  auto marks = storage::marker_file::open(directory, ignored);
  auto is_valid = *text == starting_mark || !marks || !marks->read()
                  || *text == std::to_string(marks->read()->run);
  return is_valid ? directory_age::is_new : directory_age::is_too_old;
}

storage::failure too_old(const std::string& directory) {
  storage::failure ignored;
  return "data directory " + directory
         + " has data from before cluster version 0.6.0, and is unchanged: "
         + std::string{core::too_old_advice}
         + (storage::read_member(directory, ignored)
              ? ""
              : "; if the node has only lost its file MEMBER, start only this "
                "node once with --migrate");
}

storage::failure write_version(const node_config& config, uint64_t seed_hash,
                               uint32_t version) {
  const auto& directory = config.node.data_directory;
  storage::failure error;
  // The directories of the first release may have no member file.
  storage::member_mark initial{config.epoch.members[config.self].id, seed_hash,
                               config.epoch};
  auto set = [version](storage::member_mark& x) {
    x.cluster_version = version;
  };
  storage::failure unreadable;
  auto mark = storage::read_member(directory, unreadable);
  if (version != (mark ? mark->cluster_version : 0))
    storage::update_member(directory, initial, set, error);
  return error;
}

/// Either MEMBER has a version or NEW is valid at all times, so that the next
/// start does not take the directory for one of an old release.
storage::failure store_version(const node_config& config, uint64_t seed_hash,
                               uint32_t version) {
  if (auto error = write_version(config, seed_hash, version); !error.empty())
    return error;
  auto marker = new_marker_in(config.node.data_directory);
  if (::unlink(marker.c_str()) == 0)
    storage::sync_directory_of(marker);
  else if (auto code = errno; code != ENOENT)
    return storage::refused("cannot remove " + marker, code);
  return {};
}

/// Opening the store reports another member's data, and MEMBER must not get the
/// wrong ID before that.
bool is_of_other_member(const node_config& config, storage::failure& error) {
  auto marks = storage::marker_file::open(config.node.data_directory, error);
  return marks && marks->read()
         && core::uuid{marks->read()->id_high, marks->read()->id_low}
              != config.epoch.members[config.self].id;
}

/// What would stop the start later, when the old release could no longer run.
storage::failure check_store_can_open(const node_config& config) {
  const auto& directory = config.node.data_directory;
  auto options = engine_options_of(config);
  auto wanted_shards = options.shards;
  options.shards = storage::stored_shards(directory).value_or(1);
  auto error
    = storage::check_fixed_settings(options, storage::stored_format(directory));
  auto changes_shards = wanted_shards != 0 && wanted_shards != options.shards;
  if (changes_shards)
    options.shards = wanted_shards;
  if (error.empty() && (changes_shards || storage::may_need_rewrite(directory)))
    error = storage::check_room_to_rewrite(options);
  return error;
}

storage::failure
check_old_members_stopped(const node_config& config,
                          const std::vector<wire::StatusReply>& replies) {
  for (const auto& status : replies)
    if (status.cluster() == config.epoch.cluster && is_too_old(status))
      return "--migrate needs all nodes to be stopped, but " + status.node()
             + " still runs with a cluster version below 0.6.0; data directory "
             + config.node.data_directory
             + " is unchanged: " + std::string{core::too_old_advice};
  return {};
}

std::unique_ptr<storage::directory_lock> lock_of(const std::string& directory,
                                                 storage::failure& error) {
  auto lock = storage::create_directory(directory, error)
                ? storage::directory_lock::acquire(directory, error)
                : nullptr;
  if (!lock)
    error.text = "data directory " + directory + ": " + error.text;
  return lock;
}

} // namespace

storage::failure check_version(const node_config& config) {
  const auto& directory = config.node.data_directory;
  storage::failure unreadable;
  auto stored = version_in(storage::read_member(directory, unreadable));
  auto is_refused = unreadable.empty() && !config.migrate
                    && age_of(directory, stored) == directory_age::is_too_old;
  return is_refused ? too_old(directory) : storage::failure{};
}

next_step migrate_version(const node_config& config, storage::failure& error) {
  if (!config.migrate)
    return next_step::serve;
  const auto& directory = config.node.data_directory;
  auto lock = lock_of(directory, error);
  auto stored = lock ? version_in(storage::read_member(directory, error)) : 0;
  if (!error.empty())
    return next_step::fail;
  if (age_of(directory, stored) != directory_age::is_too_old)
    return next_step::serve;
  // The old release would do the same at its next start.
  if (storage::has_unfinished_swap(directory))
    error = storage::finish_swap(directory);
  if (error.empty() && is_of_other_member(config, error))
    return next_step::serve;
  if (error.empty())
    error = check_store_can_open(config);
  waiting_notice notice{config};
  if (!error.empty() || !can_open_ports(config, error) || !notice.open(error))
    return next_step::fail;
  auto replies = ask_other_members(config);
  error = check_old_members_stopped(config, replies);
  if (error.empty())
    error = write_version(
      config, config.seed_hash.value_or(core::epoch_hash(config.epoch)),
      core::oldest_cluster_version);
  if (!error.empty())
    return next_step::fail;
  spdlog::info("node: --migrate has raised the cluster version to 0.6.0");
  return replies.empty() ? next_step::serve : next_step::restart;
}

std::optional<stored_version> load_version(const node_config& config,
                                           storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto lock = lock_of(directory, error);
  if (!lock)
    return std::nullopt;
  stored_version result{version_in(storage::read_member(directory, error))};
  if (!error.empty())
    return std::nullopt;
  auto age = age_of(directory, result.current);
  if (age == directory_age::is_new) {
    result.is_new = true;
    storage::replace_file(new_marker_in(directory), starting_mark, error);
  } else if (age == directory_age::is_too_old) {
    result.current = core::oldest_cluster_version;
    if (!config.migrate)
      error = too_old(directory);
  }
  return error.empty() ? std::optional{result} : std::nullopt;
}

void note_run(const std::string& directory, const stored_version& stored,
              uint64_t run) {
  storage::failure error;
  if (stored.is_new
      && !storage::replace_file(new_marker_in(directory), std::to_string(run),
                                error))
    spdlog::warn("node: continuing without updating the file NEW: {}",
                 error.text);
}

void attach_version(node_context& node, const node_config& config,
                    const stored_version& stored) {
  auto& shared = node.cluster.version;
  shared.current
    = std::max(stored.current, node.newest_view()->epoch().version);
  if (stored.is_new && shared.current == 0)
    shared.offer = core::newest_epoch_format;
  node.hooks.store_version = [&config, seed_hash = node.seed_hash](uint32_t x) {
    auto error = store_version(config, seed_hash, x);
    if (!error.empty())
      spdlog::warn("node: cannot record the cluster version yet: {}",
                   error.text);
    return error.empty();
  };
}

} // namespace covey::runtime
