// covey describe and covey apply.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/cluster_plan.hpp"
#include "covey/client/description/member_tls.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/client/description/user_secrets.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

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
        && !wanted_.is_enforced)
      errors_.add(0, "describes nothing; 'covey describe' prints an example");
    if (!errors_.empty())
      return refuse(exits::usage);
    if (auto error = begin_plan(); !plan_)
      return report("apply", error);
    plan_keyspaces();
    plan_users();
    for (const auto& x : plan_->steps())
      if (x.deletes_data && !opts_.apply.deletes_data
          && !opts_.apply.is_dry_run)
        errors_.add(
          0, x.lines.front()
               + ", which deletes data; add --delete-data to allow that");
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
    auto end = std::chrono::steady_clock::now()
               + std::chrono::seconds{opts_.apply.wait_s};
    for (std::string shown;;
         std::this_thread::sleep_for(std::chrono::milliseconds{250})) {
      // Unlike other requests, this one is answered by a node without a
      // cluster.
      auto status = kv_.describe(opts_.request);
      failure error{static_cast<errc>(status.code()), status.text()};
      if (error.code == errc::none)
        plan_ = cluster_plan::begin(opts_, kv_, error);
      if (error.code == errc::none && !opts_.apply.is_dry_run)
        error = why_not_formed(status, plan_->epoch());
      if (exit_code(error.code) != exits::unavailable
          || std::chrono::steady_clock::now() >= end)
        return error;
      if (std::exchange(shown, error.text) != error.text)
        std::fprintf(stderr, "covey: apply: waiting for the cluster: %s\n",
                     for_terminal(error.text).c_str());
    }
  }

  void note(int line, const std::string& error) {
    if (!error.empty())
      errors_.add(line, error);
  }

  void plan_keyspaces() {
    const auto before = core::target_of(plan_->epoch());
    auto was_shared = !plan_->shared_keyspace().empty();
    for (const auto& name : keyspaces_in_order(wanted_, before)) {
      const auto& x = wanted_.keyspaces.at(name);
      note(x.line, plan_->set_keyspace(name, x));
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
      auto is_served = next && !next->serves.empty();
      if (is_unwanted && is_served)
        kept += (kept.empty() ? "" : ", ") + ks.name;
      if (is_unwanted && !is_served)
        note(0, plan_->remove_keyspace(ks.name));
      else if (next && next->replication != ks.replication)
        check_replication(*next,
                          is_listed ? listed->second : described_keyspace{});
    }
    if (!kept.empty())
      print_warning(
        "apply",
        "these keyspaces are not pruned, because they serve a port: " + kept);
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
      users[name] = secrets_.complete(x, current.find(name));
    core::access_policy next{wanted_.is_enforced.value_or(current.enforced),
                             {}};
    for (auto& [name, x] : users)
      next.users.push_back(std::move(x));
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
    for (const auto& line : secrets_.warnings())
      print_warning("apply", line);
    for (const auto& x : plan_->steps())
      for (const auto& line : x.warnings)
        print_warning("apply", line);
    auto show_step = [this](const cluster_plan::step& x) {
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
    if (error.code != errc::none) {
      std::fprintf(stderr,
                   "covey: apply: %s: %s. The printed changes were made; run "
                   "the command again for the rest.\n",
                   to_string(error.code).c_str(),
                   for_terminal(error.text).c_str());
      return exit_code(error.code);
    }
    if (!opts_.json)
      print(changes_.empty() ? "no changes\n"
            : is_dry         ? "dry run: nothing was changed\n"
            : plan_->epoch().changes.empty()
              ? "applied\n"
              : "applied; 'covey members' shows the progress of rebalancing\n");
    return exits::done;
  }

  const options& opts_;
  client& kv_;
  description_errors errors_;
  cluster_description wanted_;
  user_secrets secrets_;
  std::optional<cluster_plan> plan_;
  std::vector<std::string> changes_;
};

} // namespace

int run_apply(const options& opts, client& kv) {
  return apply_run{opts, kv}.run();
}

int run_describe(const options& opts, client& kv) {
  auto status = kv.describe(opts.request);
  failure error{static_cast<errc>(status.code()), status.text()};
  saved_description found;
  if (error.code == errc::none)
    error = save_description(opts, kv, status, {}, found);
  if (error.code != errc::none)
    return report("describe", error);
  print(opts.json ? json_text({{"description", found.text}}) + '\n'
                  : found.text);
  return exits::done;
}

} // namespace covey::client
