#include "covey/core/cluster/access/access_change.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"

#include <algorithm>

namespace covey::core {

namespace {

std::string alter_access_keys(user& x, const access_change& change) {
  auto& keys = x.access_keys;
  for (const auto& id : change.dropped_keys) {
    const auto* key = x.find_key(id);
    if (key == nullptr)
      return "user " + x.name
             + " has no access key with that ID; 'covey user list' shows the "
               "IDs";
    keys.erase(keys.begin() + (key - keys.data()));
  }
  if (!change.new_key)
    return {};
  if (keys.size() == max_access_keys)
    return "user " + x.name + " already has two access keys; drop one first";
  keys.push_back(*change.new_key);
  return {};
}

std::string alter_user(user& x, const access_change& change) {
  x.by_certificate = change.by_certificate.value_or(x.by_certificate);
  x.role = change.role.value_or(x.role);
  for (const auto& [name, right] : change.grants) {
    auto& grants = names_tables(name) ? x.table_grants : x.grants;
    if (right != keyspace_right::none)
      grants[name] = right;
    else if (grants.erase(name) == 0)
      return "user " + x.name
             + " has no grant of that name; 'covey user list' shows the grants";
  }
  if (auto error = alter_access_keys(x, change); !error.empty())
    return error;
  x.passwords.resize(std::min(x.passwords.size(), change.kept_passwords));
  if (!change.password)
    return {};
  if (x.passwords.size() == max_passwords)
    return "user " + x.name
           + " already has two passwords; drop the older one first";
  x.passwords.insert(x.passwords.begin(), *change.password);
  return {};
}

std::string describe_user(const user& x) {
  auto result = std::string{"role "} + to_string(x.role);
  for (const auto* grants : {&x.grants, &x.table_grants})
    for (const auto& [name, right] : *grants)
      result += ", " + name + "=" + to_string(right);
  if (x.by_certificate)
    result += ", a certificate";
  if (!x.passwords.empty())
    result += x.passwords.size() == 1 ? ", a password" : ", two passwords";
  for (const auto& key : x.access_keys)
    result += ", access key " + key.id;
  return result;
}

std::string change_users(access_policy& policy, const access_change& change) {
  using verb = access_change::verb;
  if (change.what == verb::replace) {
    if (policy_hash(policy) != change.replaced_hash)
      return "the users were changed meanwhile; run the command again";
    policy.enforced = change.replacement.enforced;
    policy.users = change.replacement.users;
    return add_retired(policy, change.replacement.retired);
  }
  if (change.what == verb::enable || change.what == verb::disable) {
    policy.enforced = change.what == verb::enable;
    return {};
  }
  if (!is_name(change.name))
    return "the user name is invalid; use 1 to 64 characters from A-Z a-z 0-9 "
           ". _ -";
  auto& users = policy.users;
  auto at = std::find_if(users.begin(), users.end(), [&](const user& x) {
    return x.name >= change.name;
  });
  auto exists = at != users.end() && at->name == change.name;
  if (change.what == verb::add) {
    if (exists)
      return "user " + change.name + " already exists; use 'covey user alter'";
    at = users.emplace(at);
    at->name = change.name;
  } else if (!exists) {
    return "there is no user " + change.name + "; see 'covey user list'";
  }
  if (change.what != verb::remove)
    return alter_user(*at, change);
  users.erase(at);
  return {};
}

} // namespace

std::string encode_policy(const access_policy& x) {
  std::string result;
  byte_writer out{result};
  write_policy(out, x);
  return result;
}

std::optional<access_policy> decode_policy(std::string_view bytes) {
  access_policy result;
  byte_reader in{bytes};
  if (bytes.size() > 2 * max_policy_bytes || !read_policy(in, result)
      || !(in.done() || read_retired(in, result.retired)) || !in.done()
      || !problem_of(result).empty())
    return std::nullopt;
  return result;
}

uint64_t policy_hash(const access_policy& x) {
  return hash64(encode_policy(x));
}

std::string apply_change(access_policy& policy, const access_change& change) {
  auto error = change_users(policy, change);
  if (change.clears_revoked_certificates)
    clear_revoked_certificates(policy, change.name);
  for (const auto& [name, serial] : change.revoked_certificates)
    if (error.empty())
      error = revoke_certificate(policy, name, serial);
  return error;
}

std::string difference(const access_policy& from, const access_policy& to) {
  std::string result;
  auto add = [&result](const std::string& text) {
    result += (result.empty() ? "" : "; ") + text;
  };
  for (const auto& x : from.users)
    if (to.find(x.name) == nullptr)
      add("user " + x.name + " is removed");
  for (const auto& x : to.users) {
    const auto* old = from.find(x.name);
    auto text = describe_user(x);
    if (old == nullptr || describe_user(*old) != text)
      add("user " + x.name + (old == nullptr ? " is added with " : " has ")
          + text);
    else if (!x.passwords.empty()
             && !old->has_password(x.passwords.front().salt))
      add("user " + x.name + " has a new password");
    else if (encode_policy({false, {x}}) != encode_policy({false, {*old}}))
      add("user " + x.name + " has a new secret");
  }
  auto add_certificates = [&add](const access_policy& x,
                                 const access_policy& other, const char* what) {
    for (const auto& y : x.retired)
      if (y.what == retired_secret::kind::certificate
          && !is_revoked(other, y.user, y.fingerprint))
        add("certificate " + y.fingerprint + " of user " + y.user + what);
  };
  add_certificates(to, from, " is revoked");
  add_certificates(from, to, " is no longer revoked");
  if (from.enforced != to.enforced)
    add(to.enforced ? "access control is on" : "access control is off");
  return result;
}

std::vector<std::string> former_rights(const access_policy& from,
                                       const access_policy& to) {
  std::vector<std::string> result;
  for (const auto& x : from.users)
    if (const auto* now = to.find(x.name);
        now == nullptr || describe_user(*now) != describe_user(x))
      result.push_back("user " + x.name + " had " + describe_user(x));
  return result;
}

} // namespace covey::core
