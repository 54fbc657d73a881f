#include "covey/runtime/startup/stored_version.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/member_file.hpp"

#include <spdlog/spdlog.h>

#include <cerrno>
#include <unistd.h>

namespace covey::runtime {

namespace {

/// DO NOT CHANGE: docs/internals/format/member.md.
std::string new_marker_in(const std::string& directory) {
  return directory + "/NEW";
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
  auto has_changed = version != (mark ? mark->cluster_version : 0);
  if (has_changed && !storage::update_member(directory, initial, set, error))
    return error;
  auto marker = new_marker_in(directory);
  if (::unlink(marker.c_str()) == 0)
    storage::sync_directory_of(marker);
  else if (auto code = errno; code != ENOENT)
    return storage::refused("cannot remove " + marker, code);
  return {};
}

} // namespace

std::optional<stored_version> load_version(const std::string& directory,
                                           uint64_t previous_run, uint64_t run,
                                           storage::failure& error) {
  auto mark = storage::read_member(directory, error);
  if (!error.empty())
    return std::nullopt;
  if (mark && mark->cluster_version != 0)
    return stored_version{mark->cluster_version, false};
  auto marker = new_marker_in(directory);
  // The marker names the last start, so it expires when an older release runs.
  // Without a valid marker, the operator has to raise the version, which is
  // safe.
  storage::failure problem;
  auto is_new
    = previous_run == 0
      || storage::read_file(marker, problem) == std::to_string(previous_run);
  if (is_new)
    storage::replace_file(marker, std::to_string(run), problem);
  else
    ::unlink(marker.c_str());
  if (!problem.empty())
    spdlog::warn("node: if the cluster is new, it may need 'covey upgrade "
                 "finish': {}",
                 problem.text);
  return stored_version{0, is_new};
}

void attach_version(node_context& node, const node_config& config,
                    const stored_version& stored) {
  auto& shared = node.cluster.version;
  shared.current
    = std::max(stored.current, node.newest_view()->epoch().version);
  if (stored.is_new && shared.current == 0)
    shared.offer = core::newest_epoch_format;
  node.hooks.store_version = [&config, seed_hash = node.seed_hash](uint32_t x) {
    auto error = write_version(config, seed_hash, x);
    if (!error.empty())
      spdlog::warn("node: cannot record the cluster version yet: {}",
                   error.text);
    return error.empty();
  };
}

} // namespace covey::runtime
