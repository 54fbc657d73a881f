// covey describe and covey apply.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/unused_databases.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/cluster_plan.hpp"
#include "covey/client/description/data_guard.hpp"
#include "covey/client/description/member_settings.hpp"
#include "covey/client/description/member_tls.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/client/description/user_secrets.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/ring/cluster_limits.hpp"

#include <algorithm>
#include <cstdio>

namespace covey::client {

namespace {

failure why_not_formed(const wire::StatusReply& status, const core::epoch& x) {
  const auto& members = status.members();
  auto up = std::count_if(members.begin(), members.end(), [](const auto& m) {
    return m.up();
  });
  if (2 * up <= members.size())
    return {errc::unavailable, "no majority of the members is up"};
  if (std::any_of(x.keyspaces.begin(), x.keyspaces.end(),
                  core::awaits_founding))
    return {errc::unavailable, "the first keyspaces are being created"};
  return {};
}

class apply_run {
public:
  apply_run(const options& opts, client& kv)
    : opts_(opts), kv_(kv),
      secrets_(std::filesystem::path{opts.file}.parent_path(), errors_) {}

  int run() {
    wanted_ = read_description(
      ini::read_config_file(opts_.file == "-" ? "/dev/stdin" : opts_.file),
      errors_);
    if (errors_.empty() && wanted_.keyspaces.empty() && wanted_.users.empty()
        && wanted_.settings.empty() && !wanted_.is_enforced)
      errors_.add(0, "describes nothing; 'covey describe' prints an example");
    if (!errors_.empty())
      return refuse(exits::usage);
    if (auto error = begin_plan(); !plan_)
      return report("apply", error);
    plan_keyspaces();
    plan_users();
    plan_settings();
    guard_data();
    if (errors_.empty()) {
      if (auto error = check_with_cluster(); error.code == errc::change_refused)
        errors_.add(0, error.text);
      else if (error.code != errc::none)
        return report("apply", error);
    }
    create_secrets();
    return errors_.empty() ? carry_out() : refuse(exits::rejected);
  }

private:
  int refuse(int code) const {
    for (const auto& line : errors_.lines)
      std::fprintf(stderr, "covey: apply: %s\n",
                   for_terminal(opts_.file + ": " + line).c_str());
    std::fputs("covey: apply: nothing was changed.\n", stderr);
    return code;
  }

  /// The nodes may have just been started.
  failure begin_plan() {
    failure error;
    std::string shown;
    for (poll_schedule polls{std::chrono::milliseconds{250},
                             std::chrono::seconds{opts_.apply.wait_s}};
         polls.next();) {
      // Unlike other requests, this one is answered by a node without a
      // cluster.
      auto status = kv_.describe(opts_.request);
      error = {static_cast<errc>(status.code()), status.text()};
      if (error.code == errc::none)
        plan_ = cluster_plan::begin(opts_, kv_, error);
      if (error.code == errc::none && !opts_.apply.is_dry_run)
        error = why_not_formed(status, plan_->epoch());
      if (exit_code(error.code) != exits::unavailable || polls.has_expired())
        break;
      if (std::exchange(shown, error.text) != error.text)
        std::fprintf(stderr, "covey: apply: waiting for the cluster: %s\n",
                     for_terminal(error.text).c_str());
    }
    return error;
  }

  void note(int line, const std::string& error) {
    if (!error.empty())
      errors_.add(line, error);
  }

  void plan_keyspaces() {
    const auto before = core::target_of(plan_->epoch());
    auto was_shared = !plan_->shared_keyspace().empty();
    // A later keyspace can change the replication of an earlier one.
    std::map<std::string, decltype(core::keyspace::replication)> added;
    for (const auto& name : keyspaces_in_order(wanted_, before)) {
      const auto& x = wanted_.keyspaces.at(name);
      note(x.line, plan_->set_keyspace(name, x));
      note_omitted_quotas(name, x);
      if (auto next = plan_->keyspace(name))
        added[name] = next->replication;
    }
    if (!was_shared)
      note(0, plan_->shared_keyspace());
    std::string kept;
    for (const auto& ks : before.keyspaces) {
      auto listed = wanted_.keyspaces.find(ks.name);
      auto is_listed = listed != wanted_.keyspaces.end();
      if (ks.removed)
        continue;
      auto next = plan_->keyspace(ks.name);
      auto is_unwanted
        = !is_listed && opts_.apply.prunes && !wanted_.keyspaces.empty();
      auto is_served = next && plan_->is_served(*next);
      if (is_unwanted && is_served)
        kept += (kept.empty() ? "" : ", ") + ks.name;
      if (is_unwanted && !is_served)
        note(0, plan_->remove_keyspace(ks.name));
      else if (next && next->replication != ks.replication)
        check_replication(*next,
                          is_listed ? listed->second : described_keyspace{});
    }
    for (const auto& [name, x] : wanted_.keyspaces) {
      const auto* old = before.find_keyspace(name);
      auto next = plan_->keyspace(name);
      if (next && (old == nullptr || old->removed)
          && next->replication != added[name])
        check_replication(*next, x);
    }
    if (!kept.empty())
      print_warning(
        "apply",
        "these keyspaces are not pruned, because they serve a port: " + kept);
  }

  /// An omitted grant is revoked, so an operator may expect the same here.
  void note_omitted_quotas(const std::string& name,
                           const described_keyspace& listed) {
    auto ks = plan_->keyspace(name);
    for (const auto& option : core::keyspace_options())
      if (ks && option.rules.is_quota && listed.options.count(option.key) == 0
          && option.value_in(*ks) != option.initial)
        warnings_.push_back("keyspace " + name + " keeps " + option.key + " = "
                            + option.value_in(*ks)
                            + ", which the description omits; 0 removes it");
  }

  void plan_settings() {
    if (opts_.apply.prunes && !wanted_.settings.empty())
      for (const auto& [name, value] : plan_->epoch().settings)
        // The nodes would store their limits again.
        if (!core::is_cluster_limit(name))
          settings_[name].clear();
    for (const auto& [name, x] : wanted_.settings)
      settings_[name] = x.value;
    note(0, plan_->set_settings(settings_));
  }

  void guard_data() {
    if (opts_.deletes_data || !errors_.empty())
      return;
    for (const auto& line : endangered_data(*plan_, opts_, kv_))
      if (opts_.apply.is_dry_run)
        warnings_.push_back(line + "; that needs --delete-data");
      else
        errors_.add(0, line + "; add --delete-data to allow that");
  }

  /// A node that is cut off may not know the cluster's newest state.
  failure check_with_cluster() const {
    failure error;
    if (opts_.apply.checks || !opts_.apply.is_dry_run)
      error = plan_->confirm_unchanged(opts_, kv_);
    return error.code == errc::none ? plan_->try_out(opts_, kv_) : error;
  }

  /// Both cases follow from a wrong --join at the first start.
  void warn_of_single_copies() const {
    const auto x = core::target_of(plan_->epoch());
    if (x.members.size() == 1 && opts_.nodes.size() > 1)
      print_warning("apply",
                    "several nodes are listed, but " + x.members.front().name
                      + " is the only member of its cluster; save the data of "
                        "the others with 'covey backup', keep their data "
                        "directories, and start them with --join and new ones");
    auto single = std::find_if(x.keyspaces.begin(), x.keyspaces.end(),
                               [](const auto& ks) {
                                 return !ks.removed && !ks.is_cache()
                                        && to_string(ks.replication) == "1";
                               });
    if (x.members.size() > 2 && single != x.keyspaces.end())
      print_warning("apply", "keyspace " + single->name
                               + " has only one replica, so losing a node "
                                 "loses data; set replication = 3, and check "
                                 "the other keyspaces with 'covey status'");
  }

  void check_replication(const core::keyspace& next,
                         described_keyspace listed) {
    if (auto text = to_string(next.replication);
        listed.options["replication"].value != text)
      errors_.add(listed.line,
                  "keyspace " + next.name
                    + " is stored together with one whose replication changes; "
                      "give it the replication "
                    + text + " too");
  }

  void plan_users() {
    const auto current = plan_->epoch().access;
    std::map<std::string, core::user> users;
    if (!opts_.apply.prunes || wanted_.users.empty())
      for (const auto& x : current.users)
        users[x.name] = x;
    for (const auto& [name, x] : wanted_.users)
      users[name] = secrets_.complete(x, current);
    core::access_policy next{wanted_.is_enforced.value_or(current.enforced),
                             {}};
    for (auto& [name, x] : users)
      next.users.push_back(std::move(x));
    next.retired = current.retired;
    for (const auto& [name, x] : wanted_.users)
      for (const auto& serial : x.revoked_certificates)
        note(x.line, core::revoke_certificate(next, name, serial));
    if (!errors_.empty())
      return;
    note(wanted_.access_line, plan_->set_users(next));
    if (!plan_->keeps_own_access())
      errors_.add(wanted_.access_line,
                  "the user of this command would be locked out; give that "
                  "user the role admin and its present way to log in ('covey "
                  "user whoami' shows the name)");
    if (next.enforced && !current.enforced)
      note(wanted_.access_line, check_members_use_tls(opts_, kv_).text);
  }

  /// Before the cluster gets them, so that none can be lost.
  void create_secrets() {
    for (const auto& [path, text] : secrets_.generated())
      if (errors_.empty()) {
        if (!opts_.apply.is_dry_run)
          note(0, create_secret_file(path, text));
        if (errors_.empty())
          show("file " + path + " is created with a new secret");
      }
  }

  void show(const std::string& line) {
    changes_.push_back(line);
    if (!opts_.json)
      print(for_terminal(line) + '\n');
  }

  int carry_out() {
    warn_of_single_copies();
    for (const auto& lines :
         {secrets_.warnings(), warnings_, plan_->warnings()})
      for (const auto& line : lines)
        print_warning("apply", line);
    auto is_committed = false;
    auto show_step = [&](const cluster_plan::step& x) {
      is_committed = true;
      for (const auto& line : x.lines)
        show(line);
    };
    auto is_dry = opts_.apply.is_dry_run;
    failure error;
    if (is_dry)
      std::for_each(plan_->steps().begin(), plan_->steps().end(), show_step);
    else
      error = plan_->send(opts_, kv_, show_step);
    if (opts_.json)
      print(json_text({{"applied", !is_dry && error.code == errc::none},
                       {"changes", changes_}})
            + '\n');
    if (error.code != errc::none)
      return report_failure(error, is_committed);
    if (!is_dry && !settings_.empty())
      warn_of_ignored_settings(settings_, opts_, kv_);
    if (!opts_.json)
      print(changes_.empty() ? "no changes\n"
            : is_dry         ? "dry run: nothing was changed\n"
            : plan_->epoch().changes.empty()
              ? "applied\n"
              : "applied; 'covey members' shows the progress of rebalancing\n");
    return opts_.apply.checks && !changes_.empty() ? exits::drift : exits::done;
  }

  int report_failure(const failure& error, bool is_committed) const {
    const auto* effect
      = is_committed ? "All changes were committed"
        : error.code == errc::change_refused
          ? "Nothing was changed"
          : "Either all changes were made or none; run the command again";
    std::fprintf(stderr, "covey: apply: %s: %s. %s.\n",
                 to_string(error.code).c_str(),
                 for_terminal(error.text).c_str(), effect);
    return exit_code(error.code);
  }

  const options& opts_;
  client& kv_;
  description_errors errors_;
  cluster_description wanted_;
  user_secrets secrets_;
  std::optional<cluster_plan> plan_;
  core::cluster_settings settings_;
  std::vector<std::string> changes_;
  std::vector<std::string> warnings_;
};

} // namespace

int run_apply(const options& opts, client& kv) {
  return apply_run{opts, kv}.run();
}

int run_describe(const options& opts, client& kv) {
  auto status = kv.describe(opts.request);
  failure error{static_cast<errc>(status.code()), status.text()};
  saved_description found;
  auto unused = opts.shows_all || opts.json ? std::vector<std::string>{}
                                            : take_unused_databases(status);
  if (error.code == errc::none)
    error = save_description(opts, kv, status, {}, found);
  if (error.code != errc::none)
    return report("describe", error);
  if (!unused.empty())
    found.text += "\n; " + unused_databases_line(unused);
  print(opts.json ? json_text({{"description", found.text}}) + '\n'
                  : found.text);
  return exits::done;
}

} // namespace covey::client
