#include "covey/runtime/startup/stored_version.hpp"

#include "covey/core/cluster/ring/releases.hpp"
#include "covey/runtime/startup/store_check.hpp"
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

storage::failure migrate_version(const node_config& config) {
  const auto& directory = config.node.data_directory;
  storage::failure error;
  // Opening the store reports this, and MEMBER must not get the wrong ID.
  auto marks = storage::marker_file::open(directory, error);
  if (marks && marks->read()
      && core::uuid{marks->read()->id_high, marks->read()->id_low}
           != config.epoch.members[config.self].id)
    return {};
  // The old release can still start if the rewrite has no room.
  if (error.empty() && storage::may_need_rewrite(directory)) {
    auto wanted = engine_options_of(config);
    if (wanted.shards == 0)
      wanted.shards = storage::stored_shards(directory).value_or(1);
    error = storage::check_room_to_rewrite(wanted);
  }
  if (error.empty())
    error = write_version(
      config, config.seed_hash.value_or(core::epoch_hash(config.epoch)),
      core::oldest_cluster_version);
  if (error.empty())
    spdlog::info("node: --migrate has raised the cluster version to 0.6.0");
  return error;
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

std::optional<stored_version> load_version(const node_config& config,
                                           storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto lock = storage::create_directory(directory, error)
                ? storage::directory_lock::acquire(directory, error)
                : nullptr;
  if (!lock) {
    error.text = "data directory " + directory + ": " + error.text;
    return std::nullopt;
  }
  stored_version result{version_in(storage::read_member(directory, error))};
  if (!error.empty())
    return std::nullopt;
  auto age = age_of(directory, result.current);
  if (age == directory_age::is_new) {
    result.is_new = true;
    storage::replace_file(new_marker_in(directory), starting_mark, error);
  } else if (age == directory_age::is_too_old) {
    result.current = core::oldest_cluster_version;
    error = config.migrate ? migrate_version(config) : too_old(directory);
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
