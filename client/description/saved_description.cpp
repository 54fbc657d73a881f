#include "covey/client/description/saved_description.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/data_guard.hpp"
#include "covey/client/description/member_tls.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/cluster/access/restored_users.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/ring/cluster_limits.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>
#include <cstdio>

namespace covey::client {

namespace {

void add_listed_name(std::string& list, const std::string& name) {
  list += (list.empty() ? "" : ", ") + name;
}

constexpr const char* way_without_users
  = ". To give every client of this cluster access to the data, add "
    "--data-only";

void print_restored_step(const cluster_plan::step& x) {
  for (const auto& line : x.lines)
    std::fprintf(stderr, "covey: restore: %s\n", line.c_str());
}

wire::UserReply ask_for_users(const common_arguments& opts, client& kv,
                              wire::UserRequest::Verb verb) {
  wire::UserRequest request;
  request.set_verb(verb);
  return kv.manage_users(request, opts.request);
}

/// `own` is the reply to IDENTIFY.
bool may_list_users(const wire::UserReply& own) {
  if (own.unrestricted() || own.users().empty())
    return own.unrestricted();
  const auto& grants = own.users(0).grants();
  return own.users(0).role() == static_cast<uint32_t>(core::cluster_role::admin)
         || std::any_of(grants.begin(), grants.end(), [](const auto& x) {
              return x.keyspace() == core::all_keyspaces;
            });
}

void require_access_control(const common_arguments& opts, client& kv,
                            const std::string& reason) {
  if (!checked_reply(ask_for_users(opts, kv, wire::UserRequest::IDENTIFY))
         .enforced())
    throw tool_error{reason
                       + ", and access control is off in this cluster. Add the "
                         "users and switch it on first, with 'covey apply' or "
                         "'covey user enable'"
                       + way_without_users,
                     tool_error::kind::rejected};
}

/// The user of this command, with the role admin and its present way to log in.
core::user as_administrator(const cluster_plan& plan) {
  const auto* known = plan.epoch().access.find(plan.own_user());
  auto result = known != nullptr ? *known : core::user{};
  result.name = plan.own_user();
  result.role = core::cluster_role::admin;
  result.by_certificate = result.by_certificate || !plan.uses_password();
  return result;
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

/// `users` stays empty if the caller may not list them.
failure fetch_description(const common_arguments& opts, client& kv,
                          const wire::StatusReply& status,
                          wire::UserReply& users, saved_description& out) {
  auto own = ask_for_users(opts, kv, wire::UserRequest::IDENTIFY);
  if (own.code() != 0)
    return {static_cast<errc>(own.code()), own.text()};
  out.is_protected = own.enforced();
  // Asking in vain would add a refusal to the audit log with every backup.
  auto code = errc::permission_denied;
  if (may_list_users(own)) {
    users = ask_for_users(opts, kv, wire::UserRequest::LIST);
    code = static_cast<errc>(users.code());
  }
  if (code == errc::permission_denied)
    warn_of_omission(opts, "the users are left out, because listing them needs "
                           "the grant '*=read' and nodes of release 0.7.0");
  else if (code != errc::none)
    return {code, users.text()};
  out.text = description_text(status, code == errc::none ? &users : nullptr);
  return {};
}

bool add_saved_retired(const std::optional<std::string>& bytes,
                       core::access_policy& out) {
  if (!bytes || bytes->empty())
    return bytes.has_value();
  std::vector<core::retired_secret> entries;
  core::byte_reader in{*bytes};
  return core::read_retired(in, entries) && add_retired(out, entries).empty();
}

} // namespace

failure save_description(const common_arguments& opts, client& kv,
                         const wire::StatusReply& status,
                         const std::string& secrets_key,
                         saved_description& out) {
  failure error;
  auto is_backup = opts.command == "backup";
  if (is_backup && opts.keyspace_given) {
    auto own = ask_for_users(opts, kv, wire::UserRequest::IDENTIFY);
    out.is_protected = own.enforced();
    return {static_cast<errc>(own.code()), own.text()};
  }
  if (!secrets_key.empty()) {
    auto plan = cluster_plan::begin(opts, kv, error);
    if (!plan)
      return error;
    const auto& policy = plan->epoch().access;
    out.secrets = core::base64_encode(
      network::seal(core::encode_policy(policy), secrets_key));
    std::string retired;
    core::byte_writer writer{retired};
    core::write_retired(writer, policy.retired);
    if (!policy.retired.empty())
      out.retired_secrets
        = core::base64_encode(network::seal(retired, secrets_key));
  }
  wire::UserReply users;
  error = fetch_description(opts, kv, status, users, out);
  out.retired = core::base64_encode(users.configuration().retired_secrets());
  if (is_backup && out.secrets.empty()
      && std::any_of(users.users().begin(), users.users().end(),
                     [](const auto& x) {
                       return x.passwords() != 0 || !x.access_key_ids().empty();
                     }))
    warn_of_omission(opts, "passwords and access keys are left out; an "
                           "administrator can add --secrets-key-file to save "
                           "them encrypted");
  return error;
}

void check_protection(const common_arguments& opts, client& kv,
                      const backup_manifest& saved) {
  const auto& text = saved.description.text;
  description_errors ignored;
  // Only a user with restricted rights has left the users out.
  auto is_protected
    = saved.description.is_protected
      || (!text.empty()
          && read_description(ini::parse_config_text(text), ignored)
               .is_enforced.value_or(true));
  auto is_lost = text.empty() && saved.only.empty() && saved.point.number != 0;
  // Access control needs TLS.
  if (!is_protected && !(is_lost && opts.tls.any()))
    return;
  if (auto id = saved.point.cluster_id;
      id == 0 || id != checked_reply(kv.describe(opts.request)).cluster_id())
    require_access_control(opts, kv,
                           is_protected
                             ? "access control has protected the saved data"
                             : "the saved users are lost");
}

void protect_standby(const common_arguments& opts, client& kv,
                     const saved_description& saved,
                     const std::string& secrets_key) {
  description_restore restore{
    opts, kv, {saved.secrets.empty() ? "" : secrets_key, false, true}};
  if (auto error = restore.open(saved); !error.empty())
    throw tool_error{error, tool_error::kind::usage};
  // Otherwise the promotion requires access control.
  if (restore.has_users())
    restore.protect();
  restore.raise_limits();
}

std::string description_restore::open(const saved_description& saved) {
  description_errors errors;
  wanted_ = read_description(ini::parse_config_text(saved.text), errors);
  if (!errors.empty())
    return "cannot read the backup's description (" + errors.lines.front()
           + "); upgrade covey, or add --data-only";
  has_sealed_secrets_ = !saved.secrets.empty();
  if (!rules_.secrets_key.empty() && !has_sealed_secrets_)
    return std::string{"the backup has no secrets; omit --secrets-key-file"}
           + (rules_.is_standby ? "" : ", or choose another backup with --at");
  return read_users(saved);
}

std::string
description_restore::add_later_revocations(const saved_description& later) {
  if (!has_users() || later.text.empty())
    return {};
  description_restore newer{opts_, kv_, {}};
  if (auto error = newer.open(later); !error.empty() || !newer.has_users())
    return error;
  auto merged = restored_users(users_, newer.users_, {false, false, ""});
  for (const auto& x : newer.users_.users)
    if (users_.find(x.name) == nullptr)
      remove_user(merged, x.name);
  add_retired(merged, users_.retired);
  users_ = std::move(merged);
  return {};
}

std::string description_restore::read_users(const saved_description& saved) {
  auto decrypt = [this](const std::string& text) {
    return text.empty() || rules_.secrets_key.empty()
             ? std::optional{std::string{}}
             : network::unseal(core::base64_decode(text).value_or(""),
                               rules_.secrets_key);
  };
  auto secrets = rules_.secrets_key.empty()
                   ? std::optional{core::access_policy{}}
                   : core::decode_policy(decrypt(saved.secrets).value_or(""));
  if (!secrets)
    return "the key does not decrypt the backup's secrets; use the file that "
           "'covey backup' was given. Nothing was restored";
  users_.enforced = wanted_.is_enforced.value_or(false);
  for (const auto& [name, x] : wanted_.users) {
    auto& user = users_.users.emplace_back(x.rights);
    if (const auto* whole = secrets->find(name)) {
      user.passwords = whole->passwords;
      user.access_keys = whole->access_keys;
    }
    for (const auto& serial : x.revoked_certificates)
      core::revoke_certificate(users_, name, serial);
  }
  if (!add_saved_retired(decrypt(saved.retired_secrets), users_)
      || !add_saved_retired(core::base64_decode(saved.retired), users_))
    return std::string{"cannot read the backup's revocations; upgrade covey"}
           + way_without_users;
  return {};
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

bool description_restore::plan_keyspaces(cluster_plan& plan) const {
  auto is_complete = true;
  for (const auto& name : keyspaces_in_order(wanted_, plan.epoch())) {
    auto trial = plan;
    plan_keyspace(name, trial);
    auto risks = guards_data_ ? endangered_data(trial, opts_, kv_)
                              : std::vector<std::string>{};
    if (risks.empty()) {
      plan = std::move(trial);
      continue;
    }
    is_complete = false;
    std::fprintf(stderr,
                 "covey: restore: the settings of keyspace %s are not "
                 "restored, because %s; use 'covey keyspace alter' with "
                 "--delete-data to allow that.\n",
                 name.c_str(), risks.front().c_str());
  }
  return is_complete;
}

void description_restore::protect() {
  if (std::exchange(is_protected_, true))
    return;
  if (!has_users())
    return require_access_control(
      opts_, kv_, "the backup lacks the users who had access to its data");
  failure error;
  auto plan = cluster_plan::begin(opts_, kv_, error);
  if (error.code == errc::permission_denied && users_.enforced)
    require_access_control(opts_, kv_, "only the role admin can restore users");
  // Restoring data has never needed the role admin.
  if (error.code == errc::permission_denied)
    return;
  if (!plan)
    throw tool_error{error.text, error.code};
  const auto current = plan->epoch().access;
  auto restored = current;
  restored.enforced = current.enforced || users_.enforced;
  if (!rules_.is_source)
    restored = restored_users(
      current, users_,
      {rules_.with_description, rules_.is_standby, plan->own_user()});
  auto next = restored;
  if (next.enforced && !plan->own_user().empty())
    put_user(next, as_administrator(*plan));
  auto why = next.enforced && !current.enforced
               ? check_members_use_tls(opts_, kv_).text
               : std::string{};
  if (why.empty())
    why = problem_of(restored);
  if (why.empty())
    why = plan->set_users(next);
  error = why.empty() ? plan->send(opts_, kv_, print_restored_step)
                      : failure{errc::change_refused, why};
  if (error.code != errc::none)
    throw tool_error{
      "cannot restore the users and access control: " + error.text
        + (error.code == errc::change_refused ? way_without_users : ""),
      error.code};
  restored_ = std::move(restored);
}

void description_restore::raise_limits() {
  failure error;
  auto plan
    = rules_.is_source ? std::nullopt : cluster_plan::begin(opts_, kv_, error);
  if (!plan)
    return;
  // The cluster does not store a limit that has its default.
  auto present = plan->epoch().settings;
  wire::StatusRequest request;
  request.set_settings(true);
  auto node = kv_.status(opts_.request, request);
  for (const auto& x : node.settings())
    present.emplace(x.name(), x.value());
  core::cluster_settings raised;
  for (const auto& [name, saved] : wanted_.settings)
    if (core::is_cluster_limit(name)
        && core::to_integer(saved.value) > core::to_integer(present[name]))
      raised[name] = saved.value;
  if (raised.empty())
    return;
  auto why = plan->set_settings(raised);
  if (why.empty())
    why = plan->send(opts_, kv_, print_restored_step).text;
  if (!why.empty())
    print_warning(
      "restore",
      "the saved limits are not restored, so large values may be refused: "
        + why);
}

void description_restore::plan_own_user(cluster_plan& plan) const {
  auto next = plan.epoch().access;
  next.retired = restored_->retired;
  remove_user(next, plan.own_user());
  if (const auto* own = restored_->find(plan.own_user()))
    put_user(next, *own);
  if (auto error = plan.set_users(next); !error.empty())
    throw tool_error{"the data is restored, but user " + plan.own_user()
                     + " is still an administrator: " + error};
  if (!plan.keeps_own_access())
    print_warning(
      "restore",
      "the user of this command is no administrator in the backup; from now "
      "on, use a restored administrator or a node's certificate");
}

void description_restore::warn_of_users(
  const core::access_policy& restored) const {
  std::string others;
  std::string locked;
  std::string different;
  for (const auto& x : restored.users) {
    const auto* saved = users_.find(x.name);
    if (saved == nullptr) {
      add_listed_name(others, x.name);
      continue;
    }
    const auto& listed = wanted_.users.at(x.name);
    auto shown = x;
    if (!has_usable_password(*saved))
      shown.passwords = saved->passwords;
    if (saved->access_keys.empty())
      shown.access_keys.clear();
    if ((listed.has_password.value_or(false) && !has_usable_password(x))
        || (listed.access_key_ids && !listed.access_key_ids->empty()
            && x.access_keys.empty()))
      add_listed_name(locked, x.name);
    else if (core::encode_policy({false, {shown}})
             != core::encode_policy({false, {*saved}}))
      add_listed_name(different, x.name);
  }
  if (rules_.is_standby && !others.empty())
    print_warning(
      "restore",
      "these users do not exist on the primary, but can still log in here: "
        + others + "; remove unwanted ones with 'covey user remove'");
  if (!locked.empty())
    print_warning("restore",
                  "these users lack their passwords and access keys"
                    + (!rules_.secrets_key.empty()
                         ? ""
                         : ", because "
                             + std::string{has_sealed_secrets_ ? "this command"
                                                               : "the backup"}
                             + " had no --secrets-key-file")
                    + ": " + locked
                    + "; set them with 'covey apply' or 'covey user alter'");
  if (!different.empty() && !rules_.with_description && !rules_.is_standby)
    print_warning("restore", "these users keep secrets or lesser rights that "
                             "differ from the backup's: "
                               + different
                               + "; to replace them, repeat the command with "
                                 "--continue --with-description");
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
  protect();
  failure error;
  auto plan = cluster_plan::begin(opts_, kv_, error);
  auto is_complete = true;
  if (plan) {
    is_complete = !with_keyspaces || plan_keyspaces(*plan);
    if (with_users && restored_)
      plan_own_user(*plan);
    if (with_users && restored_ && !rules_.is_source)
      warn_of_users(*restored_);
    if (with_users)
      plan_settings(*plan);
    error = plan->send(opts_, kv_, print_restored_step);
    for (const auto& line : plan->warnings())
      print_warning("restore", line);
  }
  if (error.code == errc::none)
    return is_complete ? exits::done : exits::rejected;
  print_warning("restore",
                "the data is restored, but not all quotas, ports and users: "
                  + to_string(error.code) + ": " + error.text
                  + "; an administrator can repeat the command with "
                  + (rules_.is_standby ? "" : "--continue ")
                  + "--with-description");
  // Restoring data has never needed the role admin.
  return error.code == errc::permission_denied && rules_.secrets_key.empty()
           ? exits::done
           : exit_code(error.code);
}

} // namespace covey::client
