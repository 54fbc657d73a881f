#include "covey/runtime/disk_repair.hpp"

#include "covey/messages/status/last_copies.hpp"
#include "covey/runtime/config/config_cluster.hpp"
#include "covey/runtime/node.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/startup/applicant.hpp"
#include "covey/runtime/startup/stored_epoch.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/set_aside.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace covey::runtime {

namespace {

constexpr uint64_t rebuild_inquiry_period_ms = 3'000;
/// Other nodes may have been started at the same time.
constexpr uint64_t rebuild_wait_ms = 30'000;
/// A disk that ruins every copy would otherwise be filled with them.
constexpr size_t max_copies_set_aside = 3;

enum class obstacle_kind : uint8_t {
  none,
  too_few_members,
  too_many_copies,
  no_node_reachable,
  copy_is_needed,
};

/// Why the node's data cannot be moved aside and rebuilt from other replicas.
struct rebuild_obstacle {
  obstacle_kind kind = obstacle_kind::none;
  /// The reason for the operator. Empty if there is no obstacle.
  std::string text;
};

bool may_have_other_replicas(const node_config& config) {
  return can_come_back(config) || knows_no_members(config);
}

std::vector<node_address> addresses_of_others(const wire::StatusReply& status,
                                              const std::string& name) {
  std::vector<node_address> result;
  for (const auto& m : status.members())
    if (auto address = parse_address(m.address()); address && m.name() != name)
      result.push_back(*address);
  return result;
}

/// Asks the other members whether the node's data can be moved aside.
rebuild_obstacle find_rebuild_obstacle(const node_config& config,
                                       copy_state state) {
  if (!may_have_other_replicas(config))
    return {obstacle_kind::too_few_members,
            "the cluster has fewer than three members"};
  if (storage::count_set_aside(config.node.data_directory)
      >= max_copies_set_aside)
    return {obstacle_kind::too_many_copies,
            "its data was moved aside " + std::to_string(max_copies_set_aside)
              + " times before: replace the disk, or move those copies to "
                "another disk; they may hold writes that no other replica has"};
  auto ask = [&config](const std::vector<node_address>& nodes) {
    auto replies = inquiry{config}.status(nodes);
    auto is_useless = [&config](const wire::StatusReply& x) {
      return x.code() != 0 || x.cluster() != config.epoch.cluster
             || x.node() == config.node.name;
    };
    replies.erase(std::remove_if(replies.begin(), replies.end(), is_useless),
                  replies.end());
    return replies;
  };
  // The members may have changed since this node last ran.
  auto replies = ask(applicant{config, {}}.nodes());
  if (!replies.empty())
    replies = ask(addresses_of_others(replies.front(), config.node.name));
  if (replies.empty())
    return {obstacle_kind::no_node_reachable, "no other node is reachable"};
  auto why = why_copy_is_needed(config.node.name, state, replies);
  if (why.empty())
    return {};
  return {obstacle_kind::copy_is_needed, std::move(why)};
}

} // namespace

disk_repair::disk_repair(const node_config& config, interruptible_wait wait)
  : config_(config), wait_(std::move(wait)),
    failures_(std::make_shared<storage::failure_log>(config.node.data_directory,
                                                     steady_ms)) {}

bool disk_repair::pause_after_error() {
  auto streak = failures_->streak();
  was_persistent_ = streak.is_persistent(steady_ms());
  auto pause_ms = was_persistent_ ? 0 : streak.wait_ms(steady_ms());
  return pause_ms == 0 || wait_(std::chrono::milliseconds{pause_ms});
}

next_step disk_repair::before_start(storage::failure& error) {
  // A store that opens serves first, to hand over what only it has.
  auto never_serves = was_persistent_
                      && failures_->streak().errors
                           >= 2 * core::failure_streak::persistent_errors;
  return never_serves ? rebuild_unserved(error) : next_step::serve;
}

next_step disk_repair::rebuild_unserved(storage::failure& error) {
  failures_->retry_read();
  was_persistent_ = failures_->streak().is_persistent(steady_ms());
  if (!was_persistent_)
    return next_step::serve;
  if (auto obstacle = find_rebuild_obstacle(config_, copy_state::failing);
      obstacle.kind != obstacle_kind::none) {
    report_obstacle(describe_failure(), obstacle.text);
    return next_step::serve;
  }
  return come_back(config_, describe_failure(), error) ? next_step::restart
                                                       : next_step::fail;
}

next_step disk_repair::after_failed_start(storage::failure& error) {
  if (error.kind == storage::failure_kind::passing) {
    if (storage::is_io_error(error.code))
      failures_->note(error.code, error.text);
    if (!was_persistent_ && failures_->take_saved_error()) {
      spdlog::error("node: starting again after an I/O error: {}",
                    failures_->last_error());
      return next_step::restart;
    }
    if (was_persistent_ && failures_->streak().is_failing(steady_ms())
        && rebuild_unserved(error) == next_step::restart)
      return next_step::restart;
  }
  if (error.kind != storage::failure_kind::damage
      || !may_have_other_replicas(config_))
    return next_step::fail;
  auto found = error.text;
  auto end_ms = steady_ms() + rebuild_wait_ms;
  for (;;) {
    auto obstacle = find_rebuild_obstacle(config_, copy_state::damaged);
    if (obstacle.kind == obstacle_kind::none)
      return come_back(config_, found, error) ? next_step::restart
                                              : next_step::fail;
    if (obstacle.kind == obstacle_kind::no_node_reachable
        || steady_ms() >= end_ms) {
      error = {storage::failure_kind::passing,
               found
                 + ": the node cannot be rebuilt from the other replicas yet, "
                   "because "};
      error.text += obstacle.text
                    + "; restart it once that is resolved, or see "
                      "docs/how-to/recover.md";
      return next_step::fail;
    }
    report_obstacle(found, obstacle.text);
    if (!wait_(std::chrono::seconds{1}))
      return next_step::stop;
  }
}

bool disk_repair::check(node& running) {
  // Also before the read, which a failing disk can hold up for long.
  running.set_disk_failing(failures_->is_failing());
  failures_->retry_read();
  if (first_check_ms_ == 0)
    first_check_ms_ = steady_ms();
  // The errors of an earlier process may not have recurred yet.
  if (steady_ms() >= first_check_ms_ + core::failure_streak::failing_ms)
    failures_->relent();
  auto streak = failures_->streak();
  auto now_ms = steady_ms();
  if (!streak.is_persistent(now_ms))
    handover_ = {};
  running.set_disk_failing(failures_->is_failing());
  if (!streak.is_persistent(now_ms) || now_ms < next_inquiry_ms_)
    return false;
  auto current = running.current_config();
  auto obstacle = find_rebuild_obstacle(current, copy_state::failing).text;
  next_inquiry_ms_ = steady_ms() + rebuild_inquiry_period_ms;
  if (!obstacle.empty())
    handover_ = {};
  else if (!handover_.is_over(running.undelivered_writes(), steady_ms()))
    obstacle = "it is still handing over writes that they have missed";
  storage::failure error;
  if (obstacle.empty()
      && !storage::replace_file(config_.node.data_directory + "/"
                                  + storage::damage_file,
                                describe_failure() + '\n', error))
    obstacle = error.text;
  if (!obstacle.empty()) {
    report_obstacle(describe_failure(), obstacle);
    return false;
  }
  // The next process cannot read the members from the store.
  note_epoch(config_, current.seed_hash.value_or(0), current.epoch);
  spdlog::error("node: restarting to be rebuilt from the other replicas: {}",
                describe_failure());
  return true;
}

std::string disk_repair::describe_failure() const {
  return "a file keeps failing: " + failures_->last_error();
}

void disk_repair::report_obstacle(const std::string& found,
                                  const std::string& obstacle) {
  if (std::exchange(reported_, obstacle) != obstacle)
    spdlog::error(
      "node: {}; the node cannot be rebuilt from the other replicas "
      "yet, because {}; see docs/how-to/recover.md",
      found, obstacle);
}

} // namespace covey::runtime
