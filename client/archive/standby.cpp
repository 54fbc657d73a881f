// covey restore --follow and --promote: a cluster that applies each new point.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/archive_context.hpp"
#include "covey/client/archive/backup_choice.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/restore_target.hpp"
#include "covey/client/archive/standby_keyspace.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/saved_description.hpp"

#include <algorithm>
#include <future>

namespace covey::client {

namespace {

constexpr uint64_t min_standby_poll_ms = 1000;
constexpr uint64_t max_standby_poll_ms = 30'000;

struct followed_points {
  standby_keyspace keyspace;
  bool is_claimed = false;
  /// The applied point has all writes up to this time.
  uint64_t time_ms = 0;
  /// Gives the new time, or 0 after an error.
  std::future<uint64_t> running{};
};

class standby {
public:
  standby(const restore_arguments& opts, client& kv)
    : opts_(opts), kv_(kv), location_(opts.location) {}

  int follow();
  int promote();

private:
  /// Reads the newest description and the cluster's status.
  void refresh();
  void read_description();
  /// Throws if the standby has the data of another location.
  void check_source();
  /// Forgets the keyspaces that the cluster has lost with its disks. Returns
  /// whether there are any.
  bool forget_lost_keyspaces();
  bool is_superseded() const;
  /// Whoever may end the standby could read its data, so it gets the primary's
  /// access control from the start.
  void follow_users();
  /// Takes over the archive's keyspaces, or returns an exit code.
  int claim_keyspaces();
  void drop_removed_keyspaces();
  /// Calls `f` for all keyspaces at once, and throws the first error.
  void for_all_keyspaces(
    const std::function<void(const std::string&, followed_points&)>& f);
  /// Starts a thread for each idle keyspace, so that a long reload delays no
  /// other.
  void apply_points();
  /// For monitoring. `healthy_ms` is when no task was last failing.
  wire::BackupRecord::Points applied_times(uint64_t healthy_ms) const;
  /// Throws unless the standby has all that the location's last backup has.
  void check_last_backup();
  void warn_of_gaps() const;

  const restore_arguments& opts_;
  client& kv_;
  backup_location location_;
  /// Only with the keyspaces to follow.
  backup_manifest description_;
  /// The number of the description whose users the standby has, and the ID of
  /// the standby, which is another one after the loss of its disks.
  std::optional<std::pair<uint64_t, uint64_t>> followed_users_;
  wire::StatusReply status_;
  standby_poll poll_;
  problem_list problems_{"restore"};
  std::map<std::string, followed_points> keyspaces_;
};

void standby::read_description() {
  using kind = tool_error::kind;
  // A follower needs no settings of the cluster.
  auto next = newest_description(location_, opts_,
                                 !opts_.promotes || opts_.choice.is_data_only
                                   || opts_.choice.skips_damage);
  if (next.point.number == 0)
    throw tool_error{"'" + location_.store().path_of()
                       + "' has no points; run 'covey backup --follow' "
                         "against the primary cluster first",
                     kind::usage};
  if (poll_.cluster_id != 0 && poll_.cluster_id != next.point.cluster_id)
    throw tool_error{"'" + location_.store().path_of()
                     + "' now has the points of another cluster"};
  poll_.cluster_id = next.point.cluster_id;
  description_ = std::move(next);
  const auto& added = description_.point.new_keyspaces;
  for (auto& ks : std::exchange(description_.keyspaces, {}))
    if (const auto& name = ks.settings.name();
        (!opts_.keyspace_given || name == opts_.request.keyspace)
        && (std::count(added.begin(), added.end(), name) == 0
            || point_series{location_, name}.newest() != 0))
      description_.keyspaces.push_back(std::move(ks));
  if (description_.keyspaces.empty())
    throw tool_error{"the archive has no keyspace " + opts_.request.keyspace,
                     kind::usage};
}

void standby::refresh() {
  using kind = tool_error::kind;
  poll_.progress = read_progress(location_);
  if (poll_.progress.description == 0
      || poll_.progress.description != description_.point.number
      || poll_.progress.cluster_id != poll_.cluster_id
      || !description_.point.new_keyspaces.empty())
    read_description();
  status_ = checked_reply(kv_.describe(opts_.request));
  // A new cluster of 0.6.0 stores no marks until it has decided its version.
  for (retry_schedule retries; !status_.has_backup() && retries.pause();)
    status_ = checked_reply(kv_.describe(opts_.request));
  if (!status_.has_backup())
    throw tool_error{"the standby has no cluster version yet; start all its "
                     "members, and check 'covey upgrade status'"};
  note_cluster_clock(status_);
  if (poll_.cluster_id != 0 && status_.cluster_id() == poll_.cluster_id)
    throw tool_error{"this is the cluster that writes the archive; give a "
                     "node of the standby with --node",
                     kind::usage};
}

void standby::check_source() {
  for (const auto& here : status_.keyspaces())
    if (!opts_.keyspace_given || here.name() == opts_.request.keyspace)
      check_standby_source(opts_, kv_, here, poll_.cluster_id);
}

bool standby::forget_lost_keyspaces() {
  auto result = false;
  for (const auto& here : status_.keyspaces())
    if (here.standby() == 0 && keyspaces_.count(here.name()) != 0
        && keyspaces_.at(here.name()).is_claimed
        && !was_promoted(opts_, kv_, status_, here)) {
      keyspaces_.erase(here.name());
      problems_.forget("keyspace " + here.name());
      problems_.note("keyspace " + here.name(),
                     "the standby has lost it; loading it anew");
      result = true;
    }
  return result;
}

bool standby::is_superseded() const {
  return std::any_of(status_.keyspaces().begin(), status_.keyspaces().end(),
                     [this](const auto& here) {
                       auto own = keyspaces_.find(here.name());
                       return own != keyspaces_.end() && own->second.is_claimed
                                ? own->second.keyspace.token() != here.standby()
                                : (here.standby() & promotion_flag) != 0
                                    && description_.find(here.name())
                                         != nullptr;
                     });
}

void standby::follow_users() {
  std::pair wanted{description_.point.number, status_.cluster_id()};
  if (opts_.choice.is_data_only || opts_.keyspace_given
      || followed_users_ == wanted)
    return;
  protect_standby(opts_, kv_, description_.description, opts_.secrets_key);
  followed_users_ = wanted;
}

void standby::for_all_keyspaces(
  const std::function<void(const std::string&, followed_points&)>& f) {
  std::vector<std::future<void>> threads;
  threads.reserve(keyspaces_.size());
  for (auto& [name, x] : keyspaces_)
    threads.push_back(std::async(std::launch::async, f, name, std::ref(x)));
  for (auto& thread : threads)
    thread.get();
}

void standby::drop_removed_keyspaces() {
  // Without a description, the points do not tell which keyspaces are gone.
  if (description_.time_ms == 0)
    return;
  for (auto i = keyspaces_.begin(); i != keyspaces_.end();) {
    const auto* saved = description_.find(i->first);
    const auto* here = find_keyspace(status_, i->first);
    auto is_gone = saved == nullptr || here == nullptr
                   || saved->settings.policy() != here->policy();
    if (!is_gone && i->second.is_claimed) {
      ++i;
      continue;
    }
    i->second.running = {};
    // A keyspace with a port stays until the promotion moves the port.
    if (here != nullptr && here->serves().empty() && i->second.is_claimed)
      i->second.keyspace.remove();
    problems_.forget("keyspace " + i->first);
    i = keyspaces_.erase(i);
    status_ = checked_reply(kv_.describe(opts_.request));
  }
}

int standby::claim_keyspaces() {
  restore_target target{opts_, kv_, false};
  std::vector<backup_keyspace> wanted;
  for (const auto& ks : description_.keyspaces) {
    const auto& name = ks.settings.name();
    const auto* here = find_keyspace(status_, name);
    if (keyspaces_.count(name) != 0)
      continue;
    auto is_promoted = here != nullptr && here->standby() == 0
                       && was_promoted(opts_, kv_, status_, *here);
    // An interrupted promotion has got this far.
    if (is_promoted && opts_.promotes)
      continue;
    if (auto code = here != nullptr ? target.check(ks, *here) : exits::done;
        code != exits::done)
      return code;
    if (is_promoted)
      return stop_restore(("keyspace " + name)
                            .append(" has been promoted. To make it a standby "
                                    "again, first run 'covey keyspace alter ")
                            .append(name + " --standby 1 --delete-data'"),
                          exits::rejected);
    wanted.push_back(ks);
  }
  for (auto& ks : wanted) {
    const auto* here = find_keyspace(status_, ks.settings.name());
    auto token = new_standby_token(opts_, kv_);
    auto created = ks.settings;
    // A new keyspace is claimed by its creation. A separate claim could be
    // delayed until after a promotion.
    ks.settings.set_standby(token);
    ks.settings.clear_leaders();
    if (auto code = target.make_ready(ks, status_); code != exits::done)
      return code;
    if (here != nullptr && here->standby() == 0
        && !has_same_layout(*here, created))
      target.warn_of_settings(ks, *here, false);
    keyspaces_.emplace(
      created.name(),
      followed_points{
        {opts_, kv_, location_, here != nullptr ? *here : created, token},
        here == nullptr});
  }
  if (!wanted.empty())
    for_all_keyspaces([this](const std::string& name, followed_points& x) {
      if (!x.is_claimed)
        x.keyspace.claim(description_.find(name)->settings);
      x.is_claimed = true;
    });
  return exits::done;
}

void standby::apply_points() {
  for (auto& [name, x] : keyspaces_) {
    if (x.running.valid()
        && x.running.wait_for(std::chrono::seconds{0})
             == std::future_status::ready)
      if (auto time_ms = x.running.get(); time_ms != 0)
        x.time_ms = time_ms;
    if (!x.running.valid() && x.is_claimed)
      x.running = std::async(std::launch::async,
                             [this, task = "keyspace " + name,
                              &keyspace = x.keyspace, poll = poll_] {
                               uint64_t time_ms = 0;
                               problems_.attempt(task, [&] {
                                 time_ms = keyspace.catch_up(poll);
                               });
                               return time_ms;
                             });
  }
}

wire::BackupRecord::Points standby::applied_times(uint64_t healthy_ms) const {
  wire::BackupRecord::Points result;
  auto now_ms = wall_clock_ms();
  auto due_from_ms = now_ms / point_grace_ms * point_grace_ms + point_grace_ms;
  result.set_newest_ms(keyspaces_.empty() ? 0 : now_ms);
  for (const auto& [name, x] : keyspaces_) {
    auto& times = *result.add_keyspaces();
    times.set_name(name);
    times.set_newest_ms(x.time_ms);
    result.set_newest_ms(std::min(result.newest_ms(), x.time_ms));
    // Only the archiver knows when the next scan of another keyspace is due.
    if (const auto* ks = description_.find(name);
        ks != nullptr && is_linearizable(ks->settings))
      due_from_ms = std::min(due_from_ms, x.time_ms);
  }
  result.set_deadline_ms((due_from_ms != 0 ? due_from_ms : healthy_ms)
                         + 2 * idle_point_period_ms
                         + 3000 * description_.point.interval_s);
  return result;
}

void standby::check_last_backup() {
  if (opts_.choice.accepts_earlier)
    return;
  auto last = owner_of_backups(location_);
  if (last.id.empty() || !other_source(description_, last).empty())
    return;
  for (const auto& [name, x] : keyspaces_)
    if (last.find(name) != nullptr && start_of_backup(last.id) > x.time_ms)
      throw tool_error{
        "backup " + last.id + " is newer than the points of keyspace " + name
          + ", and a standby takes only points. Run 'covey backup' against the "
            "primary again, or restore that backup into an empty cluster, or "
            "add --accept-earlier to promote as of "
          + time_text(x.time_ms),
        tool_error::kind::usage};
}

void standby::warn_of_gaps() const {
  for (const auto& name : description_.point.new_keyspaces)
    if (description_.find(name) == nullptr)
      print_warning(
        "restore", "keyspace " + name
                     + " has no data, because it was new and had no point yet");
  for (const auto& x : status_.keyspaces())
    if (x.standby() != 0 && keyspaces_.count(x.name()) == 0)
      print_warning("restore",
                    "keyspace " + x.name()
                      + " is not in the archive, and stays a standby; run "
                        "'covey keyspace alter "
                      + x.name() + " --standby 0' to use or remove it");
}

int standby::follow() {
  refresh();
  if (is_superseded())
    throw tool_error{
      "the cluster is being promoted; if that was "
      "interrupted, repeat --promote, or set --standby 1 --delete-data to "
      "follow anew",
      tool_error::kind::usage};
  check_source();
  if (auto code = claim_keyspaces(); code != exits::done)
    return code;
  follow_users();
  if (description_.description.secrets.empty() && description_.only.empty())
    print_warning("restore", "the archive has no passwords or access keys for "
                             "a promotion; if applications "
                             "need any, give the archiver --secrets-key-file");
  wire::BackupRecord::Points announced;
  // The first load may take hours, and counts as late only while it fails.
  auto healthy_ms = wall_clock_ms();
  auto has_lost_keyspaces = false;
  for (uint64_t pause_ms = 0; sleep_unless_interrupted(pause_ms);
       pause_ms = std::clamp(500 * description_.point.interval_s,
                             min_standby_poll_ms, max_standby_poll_ms)) {
    auto has_ended = false;
    problems_.attempt("the keyspaces", [&] {
      refresh();
      has_lost_keyspaces = forget_lost_keyspaces() || has_lost_keyspaces;
      if ((has_ended = is_superseded()))
        return;
      drop_removed_keyspaces();
      if ((description_.time_ms != 0 || has_lost_keyspaces)
          && claim_keyspaces() != exits::done)
        throw tool_error{"a keyspace of the primary cannot be followed"};
      has_lost_keyspaces = false;
    });
    if (has_ended) {
      std::fputs(
        "covey: restore: the cluster was promoted, or has another follower.\n",
        stderr);
      break;
    }
    problems_.attempt("the users", [this] {
      follow_users();
    });
    apply_points();
    if (problems_.first().empty())
      healthy_ms = wall_clock_ms();
    auto next = applied_times(healthy_ms);
    next.set_problem(problems_.first());
    if (!opts_.keyspace_given
        && next.SerializeAsString() != announced.SerializeAsString())
      problems_.attempt("the report to monitoring", [&] {
        announce_points(opts_, kv_, next);
        announced = next;
      });
  }
  return exits::done;
}

int standby::promote() {
  refresh();
  const auto& all = status_.keyspaces();
  auto is_standby = std::any_of(all.begin(), all.end(), [this](const auto& x) {
    return x.standby() != 0 && description_.find(x.name()) != nullptr;
  });
  if (!is_standby
      && std::none_of(all.begin(), all.end(), [this](const auto& x) {
           return description_.find(x.name()) != nullptr
                  && was_promoted(opts_, kv_, status_, x);
         }))
    throw tool_error{"the cluster is not a standby: it has not run --follow, "
                     "or has lost its data. Restore without --promote",
                     tool_error::kind::usage};
  if (!is_standby && !opts_.with_description)
    throw tool_error{"the cluster is not a standby; it is promoted already",
                     tool_error::kind::usage};
  check_source();
  auto uses_description = !opts_.choice.is_data_only && !opts_.keyspace_given
                          && !description_.description.text.empty();
  description_restore settings{opts_, kv_, description_rules_of(opts_)};
  if (auto error
      = uses_description ? settings.open(description_.description) : "";
      !error.empty())
    throw tool_error{error, tool_error::kind::usage};
  if (!uses_description && !opts_.choice.is_data_only)
    check_protection(opts_, kv_, description_);
  // An earlier promotion has lacked only the users.
  if (!is_standby)
    return uses_description ? settings.finish(false, true) : exits::done;
  if (auto code = claim_keyspaces(); code != exits::done)
    return code;
  for_all_keyspaces([this](const std::string&, followed_points& x) {
    x.time_ms = x.keyspace.catch_up(poll_);
  });
  if (was_interrupted())
    throw tool_error{"interrupted; the cluster is still a standby"};
  check_last_backup();
  // The users and ports are restored before any client is admitted. The user of
  // this command comes last, because it may lose its rights.
  if (auto code = uses_description ? settings.finish(true, false) : exits::done;
      code != exits::done)
    return code;
  if (!opts_.keyspace_given)
    announce_points(opts_, kv_, {});
  for_all_keyspaces([](const std::string&, followed_points& x) {
    x.keyspace.promote();
  });
  for (const auto& [name, x] : keyspaces_)
    print((opts_.json ? json_text({{"keyspace", name},
                                   {"time", time_text(x.keyspace.point_ms())},
                                   {"current", time_text(x.time_ms)}})
                      : name + ": promoted as of " + time_text(x.time_ms))
          + '\n');
  if (!opts_.keyspace_given)
    warn_of_gaps();
  print_warning(
    "restore",
    "this command cannot stop the old primary; keep clients away from it, and "
    "back this cluster up to a new location");
  return uses_description ? settings.finish(false, true) : exits::done;
}

} // namespace

int run_standby(const restore_arguments& opts, client& kv) {
  catch_interrupt();
  standby cluster{opts, kv};
  return opts.promotes ? cluster.promote() : cluster.follow();
}

} // namespace covey::client
