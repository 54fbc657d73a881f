#include "covey/runtime/startup/disk_doubt.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/set_aside.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

bool note(const std::string& path, const std::string& why) {
  storage::failure error;
  if (storage::replace_file(path, why + "\n", error))
    return true;
  spdlog::error(
    "node: cannot record that the data directory is incomplete; continuing, "
    "but the next start will not know that data is missing: {}",
    error.text);
  return false;
}

} // namespace

bool mark_restored(const std::string& directory, const core::epoch& epoch,
                   storage::failure& error) {
  const auto& members = epoch.members;
  if (std::count_if(members.begin(), members.end(), core::votes) < 2) {
    error = std::string{"--restored needs another member to repair this node "
                        "from; start a single-node cluster without it"};
    return false;
  }
  return storage::replace_file(directory + "/" + storage::doubt_file,
                               "the node was started with --restored\n", error);
}

void watch_disk(node_context& node, const std::string& directory,
                origin_keeper& origin,
                std::function<void(const std::string& why)> lost) {
  auto doubt_path = directory + "/" + storage::doubt_file;
  auto lost_path = directory + "/" + storage::lost_file;
  for (const auto& path : {doubt_path, lost_path})
    if (storage::file_exists(path)) {
      node.disk.doubt.resume(node.wall_us());
      spdlog::error(
        "node: not serving reads until repair from the other replicas "
        "completes: {} marks the data directory as possibly incomplete",
        path);
    }
  node.hooks.on_disk_doubted = [doubt_path, &origin](const std::string& why) {
    if (note(doubt_path, why))
      origin.accept();
  };
  node.hooks.on_disk_lost
    = [lost_path, lost = std::move(lost)](const auto& why) {
        note(lost_path, why);
        if (lost)
          lost(why);
      };
  node.hooks.on_disk_whole = [doubt_path, lost_path, &origin] {
    origin.accept();
    ::unlink(doubt_path.c_str());
    ::unlink(lost_path.c_str());
    spdlog::info(
      "node: repair from the other replicas is complete; serving reads again");
  };
}

void await_confirmation(node_context& node, origin_keeper& origin) {
  auto found = origin.current();
  if (found.kind == storage::directory_kind::original)
    return;
  core::copy_check check{
    node.self, found.kind == storage::directory_kind::copy_of_running};
  // Repair needs no confirmation, and a single node has no member to ask.
  if (node.disk.doubt.is_raised()
      || check.awaited(node.newest_view()->epoch()).empty()) {
    origin.accept();
    return;
  }
  node.disk.written = node.written_before
    = found.commits.value_or(node.written_before);
  node.disk.doubt.suspect_copy(std::move(check));
  node.hooks.on_copy_confirmed = [&origin] {
    origin.accept();
    spdlog::info("node: all other members have confirmed that the copy of the "
                 "data directory is current; serving reads again");
  };
  spdlog::warn("node: {}; if a member is permanently lost, see "
               "docs/how-to/recover.md",
               why_copy_waits(node));
}

} // namespace covey::runtime
