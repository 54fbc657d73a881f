#include "covey/core/cluster/access/permissions.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"

#include <algorithm>

namespace covey::core {

namespace {

using transport_kind = transport_identity::kind;

/// Names from outside may hold anything.
std::string printable_name(std::string_view name) {
  std::string result{name.substr(0, max_name_size)};
  for (auto& c : result)
    if (c < ' ' || c > '~')
      c = '?';
  return result;
}

const user* user_of(const access_policy& policy, const credentials& who) {
  if (!who.login.user.empty()) {
    const auto* found = policy.find(who.login.user);
    return found != nullptr && found->has_password(who.login.salt) ? found
                                                                   : nullptr;
  }
  if (who.transport.what != transport_kind::client_certificate)
    return nullptr;
  const auto* found = policy.find(who.transport.name);
  return found != nullptr && found->by_certificate ? found : nullptr;
}

std::string unknown_user(const credentials& who) {
  if (who.login.user.empty()
      && who.transport.what == transport_kind::client_certificate)
    return "the certificate of " + printable_name(who.transport.name)
           + " belongs to no user, or is revoked; log in with a password, or "
             "have an administrator run 'covey user add NAME --certificate'";
  return "the cluster requires a login; give a user name and password";
}

} // namespace

std::string credentials::describe() const {
  if (!login.user.empty())
    return "user " + printable_name(login.user);
  if (is_node())
    return "node " + printable_name(transport.name);
  if (transport.what == transport_kind::client_certificate)
    return "user " + printable_name(transport.name);
  return "an anonymous client";
}

permissions::permissions(const access_policy& policy, const credentials& who) {
  if (is_revoked(policy, who.transport))
    return;
  if (policy.enforced)
    unrestricted_ = who.is_node() && who.login.user.empty();
  else
    unrestricted_ = who.transport.what != transport_kind::anonymous;
  if (!unrestricted_)
    user_ = user_of(policy, who);
}

permissions permissions::unrestricted() {
  permissions result;
  result.unrestricted_ = true;
  return result;
}

bool permissions::has(cluster_role role) const {
  return unrestricted_ || (user_ != nullptr && user_->role >= role);
}

bool permissions::has(keyspace_right right, std::string_view keyspace) const {
  return unrestricted_
         || (user_ != nullptr && user_->right_on(keyspace) >= right);
}

bool permissions::revokes(const permissions& before) const {
  if (!before.is_known() || !is_known())
    return before.is_known();
  if (before.unrestricted_)
    return false;
  const auto& grants = before.user_->grants;
  return !has(before.user_->role)
         || std::any_of(grants.begin(), grants.end(), [this](const auto& x) {
              return !has(x.second, x.first);
            });
}

std::string refusal(const credentials& who, const permissions& has,
                    cluster_role needed) {
  if (!has.is_known())
    return unknown_user(who);
  return who.describe() + " lacks the role " + to_string(needed)
         + "; an administrator can give it with 'covey user alter'";
}

std::string refusal(const credentials& who, const permissions& has,
                    keyspace_right needed, std::string_view keyspace) {
  if (!has.is_known())
    return unknown_user(who);
  return who.describe() + " lacks the right " + to_string(needed)
         + " on keyspace " + printable_name(keyspace)
         + "; an administrator can grant it with 'covey user alter'";
}

} // namespace covey::core
