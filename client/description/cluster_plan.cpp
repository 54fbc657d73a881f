#include "covey/client/description/cluster_plan.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/changes/change_warnings.hpp"
#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// A change can wait for elections, and for every member to adopt it.
constexpr std::chrono::milliseconds min_change_timeout{30'000};

std::string shown_value(const std::string& x) {
  return x.empty() ? "\"\"" : x;
}

/// As the status reports it.
std::string reported_value(const core::keyspace_option& option,
                           const core::keyspace& ks) {
  auto value = option.value_in(ks);
  return option.key == "stale-reads" && value.empty() && ks.is_linearizable()
           ? "off"
           : value;
}

template <class Reply>
failure outcome_of(const Reply& reply) {
  return {static_cast<errc>(reply.code()), reply.text()};
}

/// Of a new keyspace.
std::map<std::string, described_option>
with_implied_options(const described_keyspace& x) {
  wire::KeyspaceRequest request;
  for (const auto& option : core::keyspace_options())
    if (auto given = x.options.find(option.key); given != x.options.end())
      set_option(request, option, given->second.value);
  auto result = x.options;
  for (const auto& [key, value] : options_for_port(request))
    result.emplace(key, described_option{value, x.line});
  return result;
}

/// One line for each user that differs.
std::vector<std::string> user_differences(const core::access_policy& from,
                                          const core::access_policy& to) {
  std::vector<std::string> result;
  auto text = core::difference(from, to);
  for (std::string_view rest = text; !rest.empty();)
    result.push_back(ini::trimmed(core::take_until(rest, ';')));
  auto retiring = to;
  retiring.retired.clear();
  core::retire_secrets(from, retiring, false);
  for (const auto& x : retiring.retired)
    if (to.find(x.user) != nullptr)
      result.push_back((x.what == core::retired_secret::kind::password
                          ? "a password"
                          : "an access key")
                       + (" of user " + x.user + " is revoked"));
  return result;
}

std::vector<std::string> user_warnings(const core::epoch& from,
                                       const core::access_policy& to) {
  std::vector<std::string> result;
  if (from.access.enforced && !to.enforced)
    result.emplace_back("without access control, every client has all rights");
  for (const auto& x : to.users)
    for (const auto& grant : x.grants)
      if (auto name = grant.first.substr(0, grant.first.find('/'));
          name != "*" && from.find_keyspace(name) == nullptr)
        result.push_back("user " + x.name + " has a grant on keyspace " + name
                         + ", which does not exist");
  return result;
}

} // namespace

std::optional<cluster_plan> cluster_plan::begin(const common_arguments& opts,
                                                client& kv, failure& error) {
  wire::UserRequest request;
  request.set_verb(wire::UserRequest::EXPORT);
  auto reply = kv.manage_users(request, opts.request);
  error = {static_cast<errc>(reply.code()), reply.text()};
  if (error.code != errc::none)
    return std::nullopt;
  if (auto epoch = core::decode_epoch(reply.configuration().epoch()))
    return cluster_plan{std::move(*epoch), reply.configuration()};
  error = {errc::change_refused,
           "the cluster has a newer version than this command; upgrade covey"};
  return std::nullopt;
}

cluster_plan::cluster_plan(core::epoch current,
                           wire::UserReply::Configuration node)
  : epoch_(std::move(current)), node_(std::move(node)) {
  // A new cluster reports a lower format until it has decided its version.
  epoch_.version
    = std::clamp(node_.common_format(), core::oldest_cluster_version,
                 core::newest_epoch_format);
  core::byte_reader retired{node_.retired_secrets()};
  if (!core::read_retired(retired, epoch_.access.retired))
    epoch_.access.retired.clear();
  epoch_.settings = {node_.settings().begin(), node_.settings().end()};
  first_ = epoch_;
}

std::optional<core::keyspace>
cluster_plan::keyspace(const std::string& name) const {
  auto target = core::target_of(epoch_);
  const auto* ks = target.find_keyspace(name);
  return ks != nullptr && !ks->removed ? std::optional{*ks} : std::nullopt;
}

bool cluster_plan::keeps_own_access() const {
  if (!epoch_.access.enforced || node_.user().empty())
    return true;
  const auto* me = epoch_.access.find(node_.user());
  return me != nullptr && me->role == core::cluster_role::admin
         && (node_.by_password() ? !me->passwords.empty() : me->by_certificate);
}

core::port_keyspaces cluster_plan::configured_ports() const {
  const auto& databases = node_.databases();
  return {
    {databases.begin(), databases.end()}, node_.memcached(), node_.dynamodb()};
}

std::string cluster_plan::shared_keyspace() const {
  return core::shared_keyspace_warning(
    core::served_keyspaces(epoch_, configured_ports()));
}

bool cluster_plan::is_served(const core::keyspace& ks) const {
  auto ports = core::served_keyspaces(epoch_, configured_ports());
  const auto& all = ports.databases;
  return !ks.serves.empty() || ports.memcached == ks.name
         || ports.dynamodb == ks.name
         || std::find(all.begin(), all.end(), ks.name) != all.end();
}

std::vector<core::data_risk> cluster_plan::data_risks() const {
  return core::data_risks(first_, epoch_, configured_ports());
}

std::vector<std::string> cluster_plan::warnings() const {
  auto result = core::judge_ports(first_, epoch_, configured_ports()).warnings;
  for (const auto& x : steps_)
    result.insert(result.end(), x.warnings.begin(), x.warnings.end());
  return result;
}

std::string cluster_plan::add_step(step x, const core::epoch_change& effect) {
  auto made = core::make_next(epoch_, effect);
  if (!made.next)
    return made.error;
  auto ports = core::judge_ports(epoch_, *made.next, configured_ports());
  if (!ports.refusal.empty())
    return ports.refusal;
  for (auto& line : core::warnings_of(epoch_, *made.next))
    x.warnings.push_back(std::move(line));
  epoch_ = std::move(*made.next);
  steps_.push_back(std::move(x));
  return {};
}

std::string cluster_plan::set_keyspace(const std::string& name,
                                       const described_keyspace& wanted) {
  auto current = keyspace(name);
  wire::KeyspaceRequest request;
  request.set_name(name);
  request.set_alter(current.has_value());
  std::string details;
  auto options = current ? wanted.options : with_implied_options(wanted);
  for (const auto& option : core::keyspace_options()) {
    auto given = options.find(option.key);
    if (given == options.end())
      continue;
    const auto& value = given->second.value;
    auto old = current ? reported_value(option, *current) : option.initial;
    auto differs
      = value != old && (!current || value != option.value_in(*current));
    if (current && differs && !option.rules.why_fixed.empty())
      return ("keyspace " + name + " has " + option.key + ' ').append(old)
             + ", and " + option.rules.why_fixed;
    // A given value also keeps another option from implying a different one.
    if (differs || !current || option.key == "splits")
      set_option(request, option, value);
    if (differs)
      details += (details.empty() ? "" : ", ") + option.key + ' '
                 + (current ? shown_value(old) + " -> " : "")
                 + shown_value(value);
  }
  if (current && details.empty())
    return {};
  request.set_together(current && !request.replication().empty());
  if (!current
      && with_default_replication(request, epoch_).replication().empty())
    return "there is no keyspace " + name + "; to add it, give its policy";
  return change_keyspace(request, {"keyspace " + name
                                   + (current ? " changes " : " is added with ")
                                   + details});
}

std::string cluster_plan::change_keyspace(const wire::KeyspaceRequest& request,
                                          std::vector<std::string> lines) {
  std::string error;
  auto effect = change_of(with_default_replication(request, epoch_), error);
  return effect ? add_step({request, std::move(lines)}, *effect) : error;
}

std::string cluster_plan::remove_keyspace(const std::string& name) {
  wire::KeyspaceRequest request;
  request.set_name(name);
  request.set_alter(true);
  request.set_empty(true);
  request.set_remove(true);
  return add_step({request, {"keyspace " + name + " is removed"}},
                  core::empty_keyspace{name, 1, true, false});
}

std::string cluster_plan::set_users(const core::access_policy& wanted) {
  core::access_change effect;
  effect.what = core::access_change::verb::replace;
  effect.replacement = {wanted.enforced, wanted.users};
  effect.replaced_hash = core::policy_hash(epoch_.access);
  wire::UserRequest request;
  auto next = wanted;
  next.retired = epoch_.access.retired;
  if (auto error = add_retired(next, wanted.retired); !error.empty())
    return error;
  auto& retired = effect.replacement.retired;
  const auto& known = epoch_.access.retired;
  for (const auto& x : next.retired) {
    if (remembers(epoch_.access, x)
        && std::any_of(known.begin(), known.end(), [&x](const auto& y) {
             return y.hash.salt == x.hash.salt && y.hash.key == x.hash.key;
           }))
      continue;
    if (x.what != core::retired_secret::kind::certificate) {
      retired.push_back(x);
      continue;
    }
    effect.revoked_certificates.emplace_back(x.user, x.fingerprint);
    auto& revoked = *request.add_revoked_certificates();
    revoked.set_user(x.user);
    revoked.set_serial(x.fingerprint);
  }
  auto bytes = core::encode_policy(wanted);
  if (core::byte_writer out{bytes}; !retired.empty())
    core::write_retired(out, retired);
  if (effect.revoked_certificates.empty()
      && bytes == core::encode_policy(epoch_.access))
    return {};
  request.set_verb(wire::UserRequest::REPLACE);
  request.set_policy(bytes);
  request.set_replaced_hash(effect.replaced_hash);
  return add_step({request, user_differences(epoch_.access, next),
                   user_warnings(epoch_, next)},
                  effect);
}

std::string cluster_plan::set_settings(const core::cluster_settings& wanted) {
  auto next = epoch_.settings;
  core::cluster_settings changed;
  for (const auto& [name, value] : wanted) {
    if (std::exchange(next[name], value) != value)
      changed[name] = value;
    if (value.empty())
      next.erase(name);
  }
  if (changed.empty())
    return {};
  return add_step({changed, core::setting_changes(epoch_.settings, next)},
                  core::change_settings{changed});
}

wire::UserRequest
cluster_plan::request_for(const std::vector<step>& steps) const {
  wire::UserRequest result;
  result.set_verb(wire::UserRequest::APPLY);
  result.set_description_hash(node_.description_hash());
  for (const auto& x : steps)
    if (const auto* ks = std::get_if<wire::KeyspaceRequest>(&x.request))
      *result.add_keyspaces() = *ks;
    else if (const auto* users = std::get_if<wire::UserRequest>(&x.request))
      *result.mutable_users() = *users;
    else
      for (const auto& [name, value] :
           std::get<core::cluster_settings>(x.request))
        (*result.mutable_settings())[name] = value;
  return result;
}

failure cluster_plan::try_out(const common_arguments& opts, client& kv) const {
  auto request = request_for(steps_);
  request.set_dry_run(true);
  return !steps_.empty() ? outcome_of(kv.manage_users(request, opts.request))
                         : failure{};
}

failure cluster_plan::confirm_unchanged(const common_arguments& opts,
                                        client& kv) const {
  return outcome_of(kv.manage_users(request_for({}), opts.request));
}

failure
cluster_plan::send(const common_arguments& opts, client& kv,
                   const std::function<void(const step&)>& on_done) const {
  if (steps_.empty())
    return {};
  auto how = opts.request;
  how.timeout = std::max(how.timeout, min_change_timeout);
  auto reply = kv.manage_users(request_for(steps_), how);
  // The partitions may fail to confirm a committed change in time.
  if (reply.epoch_number() != 0)
    std::for_each(steps_.begin(), steps_.end(), on_done);
  return outcome_of(reply);
}

std::vector<std::string> keyspaces_in_order(const cluster_description& x,
                                            const core::epoch& current) {
  std::multimap<uint32_t, std::string> ranked;
  for (const auto& [name, ks] : x.keyspaces) {
    auto port = ks.options.find("serves");
    const auto* old = current.find_keyspace(name);
    // Databases are dropped from the end of the list.
    ranked.emplace(
      port != ks.options.end() && !port->second.value.empty()
        ? core::database_of_port(port->second.value).value_or(0)
        : UINT32_MAX
            - core::database_of_port(old != nullptr ? old->serves : "")
                .value_or(0),
      name);
  }
  std::vector<std::string> result;
  result.reserve(ranked.size());
  for (auto& [rank, name] : ranked)
    result.push_back(std::move(name));
  return result;
}

} // namespace covey::client
