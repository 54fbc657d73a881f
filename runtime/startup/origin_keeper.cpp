#include "covey/runtime/startup/origin_keeper.hpp"

#include "covey/storage/file_system.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

/// More than quick restarts take a boot generation ahead of the clock.
constexpr uint64_t copy_lead_s = 5;
/// A boot generation further ahead comes from a wrong clock, and its successor
/// is random (core::next_run).
constexpr uint64_t max_lead_s = 60;

} // namespace

origin_keeper::origin_keeper(std::string directory)
  : directory_(std::move(directory)),
    state_(storage::examine_origin(directory_)) {}

uint64_t origin_keeper::time_for_run(uint64_t now_s) const {
  auto is_new_copy
    = state_.kind != storage::directory_kind::original && !state_.commits;
  if (!is_new_copy || state_.run > now_s + max_lead_s)
    return now_s;
  return std::max(now_s, state_.run) + copy_lead_s;
}

void origin_keeper::start(uint64_t run, uint64_t commits) {
  std::lock_guard<std::mutex> guard{mutex_};
  state_.run = run;
  if (state_.kind != storage::directory_kind::original)
    state_.commits = state_.commits.value_or(commits);
  write();
}

storage::origin origin_keeper::current() {
  std::lock_guard<std::mutex> guard{mutex_};
  return state_;
}

void origin_keeper::accept() {
  std::lock_guard<std::mutex> guard{mutex_};
  if (state_.kind == storage::directory_kind::original)
    return;
  state_.kind = storage::directory_kind::original;
  state_.commits.reset();
  if (storage::failure error; storage::write_origin(directory_, state_, error))
    return;
  // The node now reports new commits. At the next start, the old count in the
  // file would make the members conclude that the disk has lost them.
  auto path = directory_ + "/" + storage::origin_file;
  ::unlink(path.c_str());
  storage::sync_directory_of(path);
}

void origin_keeper::stop() {
  std::lock_guard<std::mutex> guard{mutex_};
  state_.has_stopped = true;
  write();
}

void origin_keeper::write() const {
  if (storage::failure error; !storage::write_origin(directory_, state_, error))
    spdlog::warn("node: continuing, but a copy of the data directory might not "
                 "be recognized, so start any copy with --restored: {}",
                 error.text);
}

} // namespace covey::runtime
