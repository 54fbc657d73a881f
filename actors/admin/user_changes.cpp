#include "covey/actors/admin/user_changes.hpp"

#include "covey/actors/admin/keyspace_changes.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

using user_verb = core::access_change::verb;

void describe_user(const core::access_policy& policy, const core::user& x,
                   wire::UserReply::User& out) {
  for (const auto& revoked :
       retired_of(policy, x.name, core::retired_secret::kind::certificate))
    out.add_revoked_certificates(revoked.fingerprint);
  out.set_name(x.name);
  out.set_certificate(x.by_certificate);
  out.set_passwords(static_cast<uint32_t>(x.passwords.size()));
  out.set_role(static_cast<uint32_t>(x.role));
  for (const auto* grants : {&x.grants, &x.table_grants})
    for (const auto& [name, right] : *grants) {
      auto& grant = *out.add_grants();
      grant.set_keyspace(name);
      grant.set_right(static_cast<uint32_t>(right));
    }
  for (const auto& key : x.access_keys)
    out.add_access_key_ids(key.id);
}

std::optional<user_verb> user_verb_of(const wire::UserRequest& in) {
  switch (in.verb()) {
    case wire::UserRequest::ADD:
    case wire::UserRequest::ADD_V2:
      return user_verb::add;
    case wire::UserRequest::ALTER:
    case wire::UserRequest::ALTER_V2:
      return user_verb::alter;
    case wire::UserRequest::REMOVE:
      return user_verb::remove;
    case wire::UserRequest::ENABLE:
      return user_verb::enable;
    case wire::UserRequest::DISABLE:
      return user_verb::disable;
    case wire::UserRequest::REPLACE:
      return user_verb::replace;
    default:
      return std::nullopt;
  }
}

/// An unknown number stays unknown, and fails the validation of the epoch.
template <class Enum>
Enum narrow_enum(uint32_t x) {
  return static_cast<Enum>(std::min(x, 255U));
}

core::access_change user_change_of(const wire::UserRequest& in,
                                   user_verb what) {
  core::access_change out;
  out.what = what;
  out.name = in.name();
  if (in.has_certificate())
    out.by_certificate = in.certificate();
  if (in.has_role())
    out.role = narrow_enum<core::cluster_role>(in.role());
  for (const auto& x : in.grants())
    out.grants[x.keyspace()] = narrow_enum<core::keyspace_right>(x.right());
  if (in.has_password()) {
    const auto& hash = in.password();
    out.password = {hash.iterations(), hash.salt(), hash.key()};
    out.kept_passwords = 0;
  }
  if (in.has_kept_passwords())
    out.kept_passwords = in.kept_passwords();
  out.dropped_keys.assign(in.dropped_keys().begin(), in.dropped_keys().end());
  if (in.has_new_key())
    out.new_key = {in.new_key().id(), in.new_key().secret()};
  for (const auto& x : in.revoked_certificates())
    out.revoked_certificates.emplace_back(x.user(), x.serial());
  out.clears_revoked_certificates = in.ends_revocations();
  return out;
}

} // namespace

wire::UserReply list_users(const wire::UserRequest& in, const caller& by,
                           const core::access_policy& policy) {
  wire::UserReply out;
  out.set_id(in.id());
  out.set_enforced(policy.enforced);
  out.set_caller(by.who.describe());
  out.set_unrestricted(by.may.is_unrestricted());
  const auto& name
    = by.who.login.user.empty() ? by.who.transport.name : by.who.login.user;
  for (const auto& x : policy.users)
    if (in.verb() == wire::UserRequest::LIST || x.name == name)
      describe_user(policy, x, *out.add_users());
  if (in.verb() == wire::UserRequest::LIST && !policy.retired.empty()) {
    core::byte_writer retired{
      *out.mutable_configuration()->mutable_retired_secrets()};
    core::write_retired(retired, disclosed_retired(policy));
  }
  return out;
}

std::string why_unsafe_from(const wire::UserRequest& in, const caller& by,
                            const core::access_policy& policy) {
  const auto& own = by.who.transport;
  for (const auto* request : {&in, &in.users()})
    for (const auto& x : request->revoked_certificates())
      if (x.user() == own.name
          && core::canonical_serial(x.serial()) == own.serial)
        return "this command uses certificate " + own.serial
               + ", and would lock itself out; run 'covey certs DIR --renew "
               + own.name + "' first, and revoke the old certificate";
  // Later commands send REPLACE only inside APPLY.
  auto replacement = in.verb() == wire::UserRequest::REPLACE
                       ? core::decode_policy(in.policy())
                       : std::nullopt;
  auto user
    = replacement ? user_with_doubtful_secret(policy, *replacement) : "";
  if (user.empty())
    return {};
  return "this release of the command cannot tell whether user " + user
         + " would get a retired secret back; use covey 0.6.0 or later";
}

wire::UserReply export_configuration(const wire::UserRequest& in,
                                     const caller& by,
                                     const cluster_snapshot& cluster) {
  wire::UserReply reply;
  reply.set_id(in.id());
  auto& out = *reply.mutable_configuration();
  // The version, the retired secrets and the settings have fields of their own.
  auto epoch = cluster.view.epoch();
  out.set_description_hash(core::description_hash(epoch));
  core::byte_writer retired{*out.mutable_retired_secrets()};
  core::write_retired(retired, std::exchange(epoch.access.retired, {}));
  for (const auto& [name, value] : std::exchange(epoch.settings, {}))
    (*out.mutable_settings())[name] = value;
  epoch.version = 0;
  // No plan depends on these marks, and the command of 0.6.0 cannot read them.
  for (auto& m : epoch.members) {
    m.is_autoscaled = false;
    m.ring_share = m.next_ring_share = core::full_ring_share;
  }
  for (auto& ks : epoch.keyspaces)
    ks.has_default_replication = false;
  out.set_epoch(core::encode(epoch));
  out.set_common_format(allowed_features(cluster.node).level);
  const auto& ports = cluster.node.ports;
  *out.mutable_databases() = {ports.databases.begin(), ports.databases.end()};
  out.set_memcached(ports.memcached);
  out.set_dynamodb(ports.dynamodb);
  out.set_by_password(!by.who.login.user.empty());
  if (!by.who.is_node() || out.by_password())
    out.set_user(by.who.name());
  return reply;
}

change_plan plan_user_change(const wire::UserRequest& in,
                             const cluster_snapshot& cluster) {
  auto what = user_verb_of(in);
  if (!what)
    return epoch_failure(errc::change_refused,
                         "the node does not know this request; upgrade it");
  auto change = user_change_of(in, *what);
  if (what == user_verb::replace) {
    auto policy = core::decode_policy(in.policy());
    if (!policy)
      return epoch_failure(errc::change_refused,
                           "the list of users is invalid");
    change.replacement = std::move(*policy);
    change.replaced_hash = in.replaced_hash();
  }
  if ((what == user_verb::enable || change.replacement.enforced)
      && cluster.node.worker.peak(&node_counters::dials_with_tls) == 0)
    return epoch_failure(errc::change_refused,
                         "access control needs TLS between the nodes, which "
                         "prove their identity by certificate; set "
                         "security.certificate, key and ca-file first");
  return core::epoch_change{std::move(change)};
}

} // namespace covey
