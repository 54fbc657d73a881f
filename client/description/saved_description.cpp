#include "covey/client/description/saved_description.hpp"

#include "covey/client/common/warnings.hpp"
#include "covey/client/description/member_tls.hpp"
#include "covey/client/description/user_secrets.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>
#include <cstdio>

namespace covey::client {

namespace {

void add_listed_name(std::string& list, const std::string& name) {
  list += (list.empty() ? "" : ", ") + name;
}

/// For the users that exist already. Secrets may have been changed on purpose
/// since the backup, so they are replaced only if `overwrites` is set.
void restore_secrets(const core::access_policy& saved, bool overwrites,
                     core::access_policy& out) {
  std::string kept;
  for (auto& x : out.users) {
    const auto* old = saved.find(x.name);
    if (old == nullptr || (old->passwords.empty() && old->access_keys.empty()))
      continue;
    auto restored = x;
    restored.passwords = old->passwords;
    restored.access_keys = old->access_keys;
    if (overwrites
        || (!x.by_certificate && !has_usable_password(x)
            && x.access_keys.empty()))
      x = restored;
    else if (core::encode_policy({false, {x}})
             != core::encode_policy({false, {restored}}))
      add_listed_name(kept, x.name);
  }
  if (!kept.empty())
    print_warning("restore", "these users keep their present passwords and "
                             "access keys, which may differ from the backup's: "
                               + kept
                               + "; to replace them, repeat the command with "
                                 "--continue --with-description");
}

/// A former primary has the users from before its failure. Those that the
/// archive lacks stay, because the standby's own operators are among them.
void take_saved_rights(const cluster_description& saved,
                       core::access_policy& out) {
  std::string others;
  for (auto& x : out.users)
    if (auto known = saved.users.find(x.name); known == saved.users.end()) {
      add_listed_name(others, x.name);
    } else {
      x.role = known->second.rights.role;
      x.grants = known->second.rights.grants;
    }
  if (!others.empty())
    print_warning(
      "restore",
      "these users do not exist on the primary, but can still log in here: "
        + others + "; remove unwanted ones with 'covey user remove'");
}

/// An archiver saves the description after every change of the cluster.
void warn_of_omission(const common_arguments& opts, const std::string& text) {
  static std::string last;
  if (std::exchange(last, text) != text)
    print_warning(opts.command, text);
}

/// Whether a restore replaces this value of an existing keyspace. The presets
/// choose "auto" and the ports.
bool is_replaced(const core::keyspace_option& option,
                 const std::string& value) {
  return option.rules.why_fixed.empty()
         && (value == option.initial || value == "auto"
             || option.key == "serves");
}

} // namespace

failure save_description(const common_arguments& opts, client& kv,
                         const wire::StatusReply& status,
                         const std::string& secrets_key,
                         saved_description& out) {
  failure error;
  if (!secrets_key.empty()) {
    auto plan = cluster_plan::begin(opts, kv, error);
    if (!plan)
      return error;
    out.secrets = core::base64_encode(
      network::seal(core::encode_policy(plan->epoch().access), secrets_key));
  }
  wire::UserRequest request;
  wire::UserReply users;
  for (auto verb : {wire::UserRequest::IDENTIFY, wire::UserRequest::LIST}) {
    request.set_verb(verb);
    users = kv.manage_users(request, opts.request);
    if (users.code() != 0)
      return {static_cast<errc>(users.code()), users.text()};
    // Asking in vain would add a refusal to the audit log with every backup.
    if (verb == wire::UserRequest::IDENTIFY && !users.unrestricted()
        && (users.users().empty()
            || users.users(0).role()
                 != static_cast<uint32_t>(core::cluster_role::admin))) {
      warn_of_omission(
        opts,
        "the users are left out, because only the role admin may list them");
      out.text = description_text(status, nullptr);
      return {};
    }
  }
  out.text = description_text(status, &users);
  if (opts.command == "backup" && out.secrets.empty()
      && std::any_of(users.users().begin(), users.users().end(),
                     [](const auto& x) {
                       return x.passwords() != 0 || !x.access_key_ids().empty();
                     }))
    warn_of_omission(opts, "passwords and access keys are left out; add "
                           "--secrets-key-file to save them encrypted");
  return {};
}

std::string description_restore::open(const saved_description& saved) {
  description_errors errors;
  wanted_ = read_description(ini::parse_config_text(saved.text), errors);
  if (!errors.empty())
    return "cannot read the backup's description (" + errors.lines.front()
           + "); upgrade covey, or add --data-only";
  has_sealed_secrets_ = !saved.secrets.empty();
  if (rules_.secrets_key.empty())
    return {};
  if (!has_sealed_secrets_)
    return std::string{"the backup has no secrets; omit --secrets-key-file"}
           + (rules_.promotes ? "" : ", or choose another backup with --at");
  if (auto bytes = network::unseal(
        core::base64_decode(saved.secrets).value_or(""), rules_.secrets_key))
    secrets_ = core::decode_policy(*bytes);
  return secrets_ ? ""
                  : "the key does not decrypt the backup's secrets; use the "
                    "file that 'covey backup' was given. Nothing was restored";
}

wire::KeyspaceStatus
description_restore::preview(wire::KeyspaceStatus ks) const {
  auto saved = wanted_.keyspaces.find(ks.name());
  if (saved == wanted_.keyspaces.end())
    return ks;
  const auto& values = saved->second.options;
  for (const auto& option : core::keyspace_options())
    if (auto x = values.find(option.key);
        x != values.end() && x->second.value != option.initial
        && is_replaced(option,
                       find_option(ks, option).value_or(option.initial)))
      set_option(ks, option, x->second.value);
  return ks;
}

void description_restore::plan_keyspace(const std::string& name,
                                        cluster_plan& plan) const {
  auto wanted = wanted_.keyspaces.at(name);
  auto current = plan.keyspace(name);
  // A standby takes all settings of its primary but the placement of replicas.
  auto takes = [&current](const core::keyspace_option& option) {
    return current->standby != 0
             ? option.rules.why_fixed.empty() && option.key != "replication"
                 && option.key != "leaders"
             : is_replaced(option, option.value_in(*current));
  };
  for (const auto& option : core::keyspace_options())
    if (current && (!takes(option) || !option.applies_to(current->policy)))
      wanted.options.erase(option.key);
  auto& port = wanted.options["serves"].value;
  for (const auto& other : plan.epoch().keyspaces)
    if (!port.empty() && other.serves == port && !rules_.with_description
        && other.standby == 0 && wanted_.keyspaces.count(other.name) == 0)
      print_warning("restore",
                    "keyspace " + other.name
                      + " is not in the backup, and continues to serve "
                      + std::exchange(port, {})
                      + "; to change that, use 'covey keyspace alter " + name
                      + " --serves'");
  // An empty value would take a port from a keyspace of the new cluster.
  if (port.empty())
    wanted.options.erase("serves");
  if (plan.set_keyspace(name, wanted).empty())
    return;
  // This cluster may lack a data centre, which must not cost the other options.
  auto add = [&](const std::string& key) {
    if (auto x = wanted.options.extract(key))
      if (auto error = plan.set_keyspace(name, {0, {{key, x.mapped()}}});
          !error.empty())
        print_warning("restore", key + " is not restored: " + error);
  };
  add("policy");
  for (const auto& option : core::keyspace_options())
    if (plan.keyspace(name))
      add(option.key);
}

void description_restore::plan_users(cluster_plan& plan) const {
  if (!wanted_.is_enforced)
    return print_warning(
      "restore",
      "the backup has no users, because it was taken without the role admin; "
      "add them and switch access control on with 'covey apply'");
  const auto current = plan.epoch().access;
  auto next = current;
  if (secrets_)
    restore_secrets(*secrets_, rules_.with_description || rules_.promotes,
                    next);
  if (rules_.promotes)
    take_saved_rights(wanted_, next);
  std::string skipped;
  std::string locked;
  for (const auto& [name, x] : wanted_.users) {
    for (const auto& serial : x.revoked_certificates)
      core::revoke_certificate(next, name, serial);
    if (current.find(name) != nullptr)
      continue;
    // An administrator may have removed the user since the backup.
    if (current.enforced && !secrets_) {
      add_listed_name(skipped, name);
    } else if (const auto* whole = secrets_ ? secrets_->find(name) : nullptr) {
      next.users.push_back(*whole);
    } else {
      if (auto& added = next.users.emplace_back(x.rights);
          !added.by_certificate)
        added.passwords = {unusable_password()};
      if (x.has_password.value_or(false)
          || (x.access_key_ids && !x.access_key_ids->empty()))
        add_listed_name(locked, name);
    }
  }
  std::sort(next.users.begin(), next.users.end(),
            [](const auto& x, const auto& y) {
              return x.name < y.name;
            });
  if (*wanted_.is_enforced && !current.enforced) {
    auto problem = check_members_use_tls(opts_, kv_);
    next.enforced = problem.code == errc::none;
    if (!next.enforced)
      print_warning("restore",
                    "access control stays OFF, unlike in the backup: "
                      + problem.text);
  }
  if (auto error = plan.set_users(next); !error.empty())
    return print_warning(
      "restore", "the users and access control are not restored: " + error);
  if (!skipped.empty())
    print_warning("restore",
                  "access control is on already, so these users are not added: "
                    + skipped + "; add them with 'covey apply'");
  if (!locked.empty())
    print_warning(
      "restore",
      "these users lack their passwords and access keys, because "
        + std::string{has_sealed_secrets_ ? "this command" : "the backup"}
        + " had no --secrets-key-file: " + locked
        + "; set them with 'covey apply' or 'covey user alter'");
  if (!plan.keeps_own_access())
    print_warning(
      "restore",
      "the user of this command is no administrator in the backup; from now "
      "on, use a restored administrator or a node's certificate");
}

void description_restore::plan_settings(cluster_plan& plan) const {
  core::cluster_settings missing;
  for (const auto& [name, x] : wanted_.settings)
    if (plan.epoch().settings.count(name) == 0)
      missing[name] = x.value;
  if (missing.empty())
    return;
  // These nodes may have other limits, which must not cost the other changes.
  auto trial = plan;
  auto error = trial.set_settings(missing);
  if (error.empty())
    error = trial.try_out(opts_, kv_).text;
  if (error.empty())
    plan = std::move(trial);
  else
    print_warning("restore", "the node settings are not restored: " + error);
}

int description_restore::finish(bool with_keyspaces, bool with_users) {
  failure error;
  auto plan = cluster_plan::begin(opts_, kv_, error);
  if (plan) {
    for (const auto& name : keyspaces_in_order(wanted_, plan->epoch()))
      if (with_keyspaces)
        plan_keyspace(name, *plan);
    if (with_users) {
      plan_users(*plan);
      plan_settings(*plan);
    }
    error = plan->send(opts_, kv_, [](const cluster_plan::step& x) {
      for (const auto& line : x.lines)
        std::fprintf(stderr, "covey: restore: %s\n", line.c_str());
    });
    for (const auto& line : plan->warnings())
      print_warning("restore", line);
  }
  if (error.code == errc::none)
    return exits::done;
  print_warning("restore",
                "the data is restored, but not all quotas, ports and users: "
                  + to_string(error.code) + ": " + error.text
                  + "; an administrator can repeat the command with "
                  + (rules_.promotes ? "" : "--continue ")
                  + "--with-description");
  // Restoring data has never needed the role admin.
  return error.code == errc::permission_denied && !secrets_
           ? exits::done
           : exit_code(error.code);
}

} // namespace covey::client
