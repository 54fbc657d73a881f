#include "covey/client/archive/restore_target.hpp"

#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/scanner.hpp"

#include <algorithm>
#include <thread>

namespace covey::client {

namespace {

/// For all members to learn that a keyspace is read-only, and for admitted
/// writes to finish.
constexpr auto read_only_settle_time = std::chrono::milliseconds{1500};

/// Siblings and mergeable entries have a meaning only under their own policy. A
/// linearizable keyspace takes the value, and refuses keys that have several.
bool can_restore(const wire::KeyspaceStatus& saved,
                 const wire::KeyspaceStatus& target) {
  return saved.policy() == target.policy()
         || (is_linearizable(saved) && !is_cache(target))
         || is_linearizable(target)
         || (saved.policy() == "lww" && is_mergeable(target));
}

/// What follows from restoring under another policy that `can_restore` allows.
const char* effect_of_policy(const wire::KeyspaceStatus& saved,
                             const wire::KeyspaceStatus& target) {
  if (is_linearizable(saved))
    return "requests are no longer linearizable, and lists, sorted sets, "
           "streams and large collections are not restored";
  if (is_mergeable(target))
    return "concurrent writes are merged, and some Redis commands are refused";
  return saved.policy() == "siblings"
           ? "every request needs a majority of the replicas, and keys with "
             "siblings are not restored; restore into a new keyspace to keep "
             "them"
           : "every request needs a majority of the replicas";
}

wire::KeyspaceRequest request_to_create(const wire::KeyspaceStatus& s,
                                        bool with_quotas) {
  wire::KeyspaceRequest request;
  request.set_name(s.name());
  for (const auto& option : core::keyspace_options())
    if (auto value = find_option(s, option);
        value && (with_quotas || !option.rules.needs_admin))
      set_option(request, option, *value);
  return request;
}

} // namespace

wire::KeyspaceReply restore_target::add(wire::KeyspaceRequest& request) {
  return add_keyspace_copy("restore", request, [this](const auto& x) {
    return kv_.change_keyspace(x, opts_.request);
  });
}

int stop_restore(const std::string& why, int code) {
  std::fprintf(stderr, "covey: restore: %s.\n", why.c_str());
  return code;
}

bool restore_target::must_recreate(const backup_keyspace& ks,
                                   const wire::KeyspaceStatus& here) const {
  if (!opts_.as.empty() || is_cache(here)
      || is_linearizable(ks.settings) == is_linearizable(here))
    return false;
  if (!is_linearizable(here))
    return true;
  // A Redis port loses its atomic commands, so this must be needed, and must
  // undo no choice of the operator.
  if (here.has_feed() || (ks.keys == 0 && !opts_.follows && !opts_.promotes))
    return false;
  wire::StatusRequest request;
  request.set_settings(true);
  auto status = checked_reply(kv_.status(opts_.request, request));
  return std::any_of(status.settings().begin(), status.settings().end(),
                     [&here](const auto& x) {
                       return x.name() == "keyspaces." + here.name() + ".policy"
                              && x.source() == "derived";
                     });
}

int restore_target::make(const backup_keyspace& ks) {
  const auto& s = ks.settings;
  auto request = request_to_create(s, false);
  request.set_name(restored_name(opts_, ks));
  if (s.standby() != 0)
    request.set_standby(s.standby());
  if (!opts_.replication.empty())
    request.set_replication(opts_.replication);
  auto reply = add(request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   "keyspace " + request.name()
                     + " cannot be added: " + reply.text()
                     + " (use --replication to override its replication)",
                   false, false});
  if (loses_quotas_)
    warn_of_lost_quota("restore", s, request.name());
  return exits::done;
}

int restore_target::check_empty(const std::string& name,
                                const core::consistency& level,
                                const std::string& otherwise) {
  scan_options what;
  what.request = opts_.request;
  what.request.keyspace = name;
  what.request.level = level;
  what.collections = large_collections::truncated;
  scanner pages{kv_, what};
  for (scan_page page; pages.next(page);) {
    if (!page.ok())
      return report("restore", {page.code,
                                "cannot check that keyspace " + name
                                  + " is empty: " + page.text,
                                false, false});
    if (!page.entries.empty())
      return stop_restore(("keyspace " + name).append(otherwise),
                          exits::rejected);
  }
  return exits::done;
}

int restore_target::check_replaceable(const backup_keyspace& ks,
                                      const wire::KeyspaceStatus& here) {
  return check_empty(here.name(), {core::consistency_level::all, 0},
                     " has policy " + here.policy() + " in the cluster but "
                       + ks.settings.policy()
                       + " in the backup, and is not empty: use "
                         "--as NAME to restore into a new keyspace, or --as "
                       + here.name() + " to keep the policy " + here.policy());
}

int restore_target::set_read_only(const std::string& name, bool is_on) {
  wire::KeyspaceRequest request;
  request.set_name(name);
  request.set_alter(true);
  request.set_read_only(is_on ? 2 : 1);
  auto reply = kv_.change_keyspace(request, opts_.request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   reply.text() + " (if keyspace " + name
                     + " is left read-only, run 'covey keyspace alter " + name
                     + " --read-only off')",
                   false, false});
  return exits::done;
}

int restore_target::replace(const wire::KeyspaceStatus& next) {
  auto request = request_to_create(next, true);
  request.set_replace(true);
  auto reply = add(request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   "keyspace " + next.name()
                     + " cannot be created again: " + reply.text()
                     + " (use --as NAME to restore into a new keyspace)",
                   false, false});
  return exits::done;
}

int restore_target::recreate(const backup_keyspace& ks,
                             wire::KeyspaceStatus& here) {
  print_warning(
    "restore",
    "keyspace " + here.name() + " is empty and has the policy " + here.policy()
      + "; it refuses writes until it is created again with the policy "
      + ks.settings.policy()
      + " and the backup's settings, except replication, hash tags and quotas");
  // The records of deleted keys are stored by these two settings.
  auto next = ks.settings;
  next.set_replication(here.replication());
  next.set_hash_tags(here.hash_tags());
  *next.mutable_quota() = here.quota();
  next.set_serves(here.serves());
  next.clear_standby();
  next.clear_table_max_mb();
  next.clear_table_max_rate();
  // A key that has arrived since the first check must not be deleted.
  auto code = set_read_only(here.name(), true);
  if (code != exits::done)
    return code;
  std::this_thread::sleep_for(read_only_settle_time);
  code = check_replaceable(ks, here);
  if (code == exits::done)
    code = replace(next);
  if (code == exits::done)
    here = std::move(next);
  else
    set_read_only(here.name(), false);
  return code;
}

int restore_target::make_ready(const backup_keyspace& ks,
                               wire::StatusReply& status) {
  for (auto& here : *status.mutable_keyspaces())
    if (here.name() == restored_name(opts_, ks))
      return must_recreate(ks, here) ? recreate(ks, here) : exits::done;
  return make(ks);
}

int restore_target::check(const backup_keyspace& ks,
                          const wire::KeyspaceStatus& here) {
  const auto& name = here.name();
  const auto& saved = ks.settings;
  auto mismatch = " has policy " + here.policy() + " in the cluster but "
                  + saved.policy() + " in the backup";
  std::string advice = ": use --as NAME to restore into a new keyspace";
  auto is_standby = opts_.follows || opts_.promotes;
  if (here.standby() != 0 && !is_standby)
    return stop_restore("keyspace " + name + " is a standby: use --promote",
                        exits::rejected);
  if (is_standby
      && (here.policy() != saved.policy() || here.ordered() != saved.ordered())
      && (here.standby() != 0 || !must_recreate(ks, here)))
    return stop_restore(
      "keyspace " + name
        + " has another policy or key order than on the primary: "
          "remove it from this cluster first, or create the cluster with the "
          "primary's settings",
      exits::rejected);
  if (!can_restore(saved, here))
    return stop_restore("keyspace " + name + mismatch + advice,
                        exits::rejected);
  if (here.read_only())
    return stop_restore("keyspace " + name
                          + " is read-only: run 'covey keyspace alter " + name
                          + " --read-only off', or use --as NAME",
                        exits::rejected);
  if (here.standby() != 0)
    return exits::done;
  if (is_standby && !must_recreate(ks, here))
    return check_empty(name, {core::consistency_level::all, 0},
                       " is not empty, so it cannot become a standby. To "
                       "replace its data, first run "
                       "'covey keyspace alter "
                         + name + " --standby 1 --delete-data'");
  if (!must_recreate(ks, here))
    return opts_.go_on
             ? exits::done
             : check_empty(name, opts_.request.level,
                           " is not empty. Use --as NAME to restore into "
                           "a new keyspace, or --continue to resume an "
                           "interrupted restore");
  if (!here.hash_tags() && (saved.partitions() > 1 || !saved.splits().empty()))
    return stop_restore(
      "keyspace " + name + mismatch
        + ", and lacks the hash tags that the backup's partitions "
          "need"
        + advice
        + ", or create the cluster with the policy linearizable and "
          "hash tags for "
        + name,
      exits::rejected);
  return check_replaceable(ks, here);
}

/// An existing keyspace keeps its settings: its operator may have chosen them.
void restore_target::warn_of_settings(const backup_keyspace& ks,
                                      const wire::KeyspaceStatus& here,
                                      bool has_leaders) const {
  const auto& saved = ks.settings;
  if (here.policy() != saved.policy())
    print_warning("restore", "keyspace " + here.name() + " has the policy "
                               + here.policy() + " instead of " + saved.policy()
                               + ", so " + effect_of_policy(saved, here));
  warn_of_slot_rules("restore", saved, here);
  std::string differences;
  std::string flags;
  auto compare = [&](const std::string& name, const std::string& now,
                     const std::string& then) {
    if (now == then)
      return;
    auto shown = [](const std::string& x) {
      return x.empty() ? "\"\"" : x;
    };
    differences += (flags.empty() ? "" : ", ") + name + " " + shown(now)
                   + " (backup: " + shown(then) + ")";
    flags += " --" + name + " " + shown(then);
  };
  compare("ttl-s", std::to_string(here.default_ttl_s()),
          std::to_string(saved.default_ttl_s()));
  for (const auto& option : core::keyspace_options())
    if (auto then = find_option(saved, option);
        then
        && (option.rules.is_quota
            || (option.tag != 0 && find_option(here, option)
                && here.policy() == saved.policy()))
        && option.rules.why_fixed.empty() && option.key != "serves"
        && option.key != std::string_view{"standby"}
        && (has_leaders || option.key != std::string_view{"leaders"}))
      compare(option.key, find_option(here, option).value_or(option.initial),
              *then);
  if (!is_linearizable(here) && !is_linearizable(saved)) {
    compare("read", here.default_read(), saved.default_read());
    compare("write", here.default_write(), saved.default_write());
    compare("write-quorum", here.write_quorum(), saved.write_quorum());
  }
  if (is_linearizable(here) && saved.has_feed() && !here.has_feed())
    compare("feed", "off", saved.feed().content());
  if (is_linearizable(here) && here.hash_tags() && saved.transactions()
      && !here.transactions())
    compare("transactions", "off", "on");
  const auto* name = here.name().c_str();
  if (!flags.empty())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s keeps its settings: %s. To apply "
                 "the backup's settings, run 'covey keyspace alter %s%s'.\n",
                 name, differences.c_str(), name, flags.c_str());
  if (opts_.replication.empty() && here.replication() != saved.replication())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s keeps replication %s (backup: "
                 "%s). Use 'covey keyspace alter' to change it.\n",
                 name, here.replication().c_str(), saved.replication().c_str());
  if (here.ordered() != saved.ordered())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s is %s, unlike the backup. This "
                 "cannot be altered; --as NAME restores into a new keyspace "
                 "with the backup's settings.\n",
                 name, here.ordered() ? "ordered" : "not ordered");
  if (here.hash_tags() != saved.hash_tags())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s has hash-tags %s, unlike the "
                 "backup. This cannot be altered; --as NAME restores into a "
                 "new keyspace with the backup's settings.\n",
                 name, here.hash_tags() ? "on" : "off");
}

} // namespace covey::client
