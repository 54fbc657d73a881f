#include "covey/runtime/startup/settling.hpp"

#include "covey/core/cluster/changes/data_risks.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/core/flow/backoff.hpp"
#include "covey/messages/network/tls_files.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/startup/applicant.hpp"
#include "covey/runtime/startup/first_epoch.hpp"
#include "covey/runtime/startup/forming.hpp"
#include "covey/runtime/startup/listening.hpp"
#include "covey/runtime/startup/waiting_notice.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/member_file.hpp"
#include "covey/storage/set_aside.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <random>

namespace covey::runtime {

namespace {

/// How long a refusal is asked again that may be out of date: a node that has
/// just died is up for the others until they have noticed.
constexpr auto refusal_patience = std::chrono::seconds(60);

bool listed(const node_config& config) {
  return config.join.empty();
}

/// Whether `listed` is `known` but for where the members are. Whatever else is
/// edited before the members have decided something counts.
bool has_only_moved(const core::epoch& known, core::epoch listed) {
  for (auto& m : listed.members)
    if (auto i = known.find_member(m.id)) {
      m.host = known.members[*i].host;
      m.port = known.members[*i].port;
    }
  return core::epoch_hash(known) == core::epoch_hash(listed);
}

/// Goes by what the data directory says of this node.
next_step take_over(const storage::member_mark& mark, node_config& config,
                    storage::failure& error) {
  auto& node = config.node;
  auto index = *mark.epoch->find_member(mark.id);
  const auto& member = mark.epoch->members[index];
  if (member.name != node.name || mark.epoch->cluster != config.epoch.cluster) {
    error = "data directory " + node.data_directory + ": it belongs to member "
            + member.name + " of cluster " + mark.epoch->cluster
            + ", but this node is " + node.name + " of cluster "
            + config.epoch.cluster
            + ": check cluster.name, node.name and node.data-directory";
    return next_step::fail;
  }
  if (listed(config))
    config.listed = config.epoch.members;
  config.epoch = *mark.epoch;
  config.self = index;
  config.seed_hash = mark.seed_hash;
  return next_step::serve;
}

/// Uses an edited configuration until the store shows a decided epoch.
void follow_edits(const storage::member_mark& mark, node_config& config) {
  config.seed_hash = mark.seed_hash;
  // A cluster without a version is still being set up, and release 0.6.0 did
  // not note edits.
  if (mark.cluster_version > core::oldest_cluster_version)
    config.harmful_edit
      = core::why_edit_endangers_data(mark.epoch.value(), config.epoch);
}

/// Asks until the node is a member.
next_step apply(const node_config& config, storage::member_mark& mark,
                const interruptible_wait& wait, storage::failure& error) {
  if (config.founders)
    return found_or_join(config, mark, wait, error);
  core::backoff pauses{250, 10'000};
  std::random_device entropy;
  waiting_notice notice{config};
  // Counted from the first refusal: the cluster may be down for long.
  auto give_up_at = std::chrono::steady_clock::time_point::max();
  for (;;) {
    applicant candidate{config, mark};
    // Others would wait for a member that cannot start, and another process
    // that is this member must not be driven out.
    if (!can_open_ports(config, error) || !notice.open(error))
      return next_step::fail;
    for (const auto& node : candidate.nodes()) {
      auto answer = candidate.ask(node);
      if (answer.epoch)
        return store_admission(config, mark, *answer.epoch, answer.seed_hash,
                               error)
                 ? next_step::restart
                 : next_step::fail;
      if (answer.spent && !answer.final) {
        // Somebody cancelled it before this process was told that it is a
        // member.
        mark.id = random_member_id();
        if (!storage::write_member(config.node.data_directory, mark, error))
          return next_step::fail;
        break;
      }
      auto now = std::chrono::steady_clock::now();
      if (answer.refused)
        give_up_at = std::min(give_up_at, now + refusal_patience);
      if (answer.refused && (answer.final || now >= give_up_at)) {
        // Nobody has taken the id: the next start begins anew.
        storage::forget_member(config.node.data_directory);
        error = answer.text;
        return next_step::fail;
      }
      notice.show("cannot join cluster " + config.epoch.cluster
                  + " yet and will retry: " + answer.text);
    }
    if (!wait(std::chrono::milliseconds{pauses.next(entropy())}))
      return next_step::stop;
  }
}

storage::member_mark mark_of_founder(const core::epoch& first,
                                     core::member_index self) {
  return {first.members[self].id, core::epoch_hash(first), first};
}

/// In a data directory that nothing was ever in.
next_step begin(node_config& config, const interruptible_wait& wait,
                storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto asks = !listed(config) || config.epoch.members.size() > 1;
  first_start start;
  if (listed(config)) {
    auto replies = ask_other_members(config);
    adopt_founding_policy(config, replies);
    start = judge_first_start(replies, config.epoch.cluster,
                              config.epoch.members[config.self]);
  }
  if (!start.refusal.empty()) {
    error = start.refusal;
    return next_step::fail;
  }
  if (listed(config) && !start.was_met) {
    if (!storage::write_member(
          directory, mark_of_founder(config.epoch, config.self), error))
      return next_step::fail;
    return asks ? next_step::restart : next_step::serve;
  }
  storage::member_mark mark;
  mark.id = random_member_id();
  // Before anybody hears of the id: whoever asks again asks for the same.
  if (!storage::write_member(directory, mark, error))
    return next_step::fail;
  return apply(config, mark, wait, error);
}

next_step identify(node_config& config, const interruptible_wait& wait,
                   storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto mark = storage::read_member(directory, error);
  if (mark ? mark->epoch.has_value() : !storage::is_unused(directory))
    keep_founding_policy(config, mark ? &*mark->epoch : nullptr);
  config.listed_keyspaces = first_epoch_of(config).keyspaces;
  if (listed(config))
    config.configured_hash = core::epoch_hash(config.epoch);
  if (!error.empty())
    return next_step::fail;
  // The list counts until the members have decided something.
  if (listed(config)
      && (mark ? mark->id == config.epoch.members[config.self].id && mark->epoch
                   && mark->epoch->id == config.epoch.id
                   && !has_only_moved(*mark->epoch, config.epoch)
               : !storage::is_unused(directory))) {
    if (mark)
      follow_edits(*mark, config);
    return next_step::serve;
  }
  if (mark && mark->admitted())
    return take_over(*mark, config, error);
  if (!mark && !storage::is_unused(directory)) {
    error = {storage::failure_kind::damage,
             "data directory " + directory
               + " has no member identity (if an early version created it, set "
                 "cluster.members instead of cluster.join)"};
    return next_step::fail;
  }
  if (!storage::create_directory(directory, error))
    return next_step::fail;
  auto lock = storage::directory_lock::acquire(directory, error);
  if (!lock) {
    error.text = "data directory " + directory + ": " + error.text;
    return next_step::fail;
  }
  return mark ? apply(config, *mark, wait, error) : begin(config, wait, error);
}

/// Moves the data aside and stores a new id. Returns where the data is now, or
/// nothing and an `error`.
std::string shed_identity(const node_config& config, storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto lock = storage::directory_lock::acquire(directory, error);
  if (!lock)
    return {};
  auto kept = storage::set_aside(directory, wall_us() / 1'000'000, error);
  if (kept.empty())
    return {};
  storage::member_mark mark;
  mark.id = random_member_id();
  // Whom to ask.
  if (!knows_no_members(config))
    mark.epoch = config.epoch;
  return storage::write_member(directory, mark, error) ? kept : std::string{};
}

} // namespace

next_step settle(node_config& config, const interruptible_wait& wait,
                 storage::failure& error) {
  network::tls_files files{config.security.certificate, config.security.key,
                           config.security.ca_file};
  if (files.any())
    error = network::check(files, network::tls_role::node);
  if (!error.empty())
    return next_step::fail;
  auto next
    = config.founders ? await_ports(config, wait, error) : next_step::serve;
  if (next == next_step::serve)
    next = identify(config, wait, error);
  if (next != next_step::serve || serves_without_data(config))
    return next;
  auto lost = storage::read_file(
    config.node.data_directory + "/" + storage::lost_file, error);
  if (!lost)
    return error.empty() ? next_step::serve : next_step::fail;
  auto why = lost->substr(0, lost->find('\n'));
  if (!can_come_back(config)) {
    error = "cluster " + config.epoch.cluster + " has other members besides "
            + config.node.name + ", and the data directory "
            + config.node.data_directory
            + " is missing state that they have seen (" + why
            + "): move the directory aside, and list some of those members in "
              "cluster.join instead of setting cluster.members";
    return next_step::fail;
  }
  return come_back(config, why, error) ? next_step::restart : next_step::fail;
}

bool can_come_back(const node_config& config) {
  auto voters = std::count_if(config.epoch.members.begin(),
                              config.epoch.members.end(), core::votes);
  return voters >= 3;
}

bool serves_without_data(const node_config& config) {
  return config.epoch.members.size() > 1 && !can_come_back(config);
}

bool knows_no_members(const node_config& config) {
  return !listed(config) && !config.seed_hash;
}

bool come_back(const node_config& config, const std::string& why,
               storage::failure& error) {
  auto kept = shed_identity(config, error);
  if (kept.empty())
    return false;
  spdlog::error("node {} has lost data and is rejoining as a new member, to be "
                "rebuilt from the other replicas: {}; the old data was moved "
                "to {}: keep it until you have checked your data, because it "
                "may hold writes that no other replica has",
                config.node.name, why, kept);
  return true;
}

bool start_from_other_first_epoch(const node_config& config,
                                  storage::failure& error) {
  const auto& directory = config.node.data_directory;
  auto lock = storage::directory_lock::acquire(directory, error);
  auto kept
    = lock ? storage::set_aside(directory, wall_us() / 1'000'000, error) : "";
  if (kept.empty())
    return false;
  spdlog::warn("node {} restarts with the keyspace policy that the other "
               "members were founded with; its store has no data, and was "
               "moved to {}, which you can delete",
               config.node.name, kept);
  return storage::write_member(
    directory, mark_of_founder(config.other_first_epoch.value(), config.self),
    error);
}

bool rejoin_after_removal(const node_config& config, storage::failure& error) {
  auto kept = shed_identity(config, error);
  if (kept.empty())
    return false;
  spdlog::warn("node {} was removed from the cluster and is joining as a new "
               "member; the old data was moved to {}. After a forced removal "
               "it may hold writes that no other replica has",
               config.node.name, kept);
  return true;
}

void idle_after_removal(const node_config& config,
                        const interruptible_wait& wait) {
  waiting_notice notice{config};
  if (storage::failure error; !notice.open(error))
    spdlog::warn("node: {}", error.text);
  notice.show("was removed from the cluster and is idle: stop it; its next "
              "start will join as a new member");
  while (wait(std::chrono::hours{1})) {
  }
}

} // namespace covey::runtime
