#include "covey/core/cluster/access/restored_users.hpp"

#include "covey/core/cluster/access/retired_secrets.hpp"

#include <algorithm>

namespace covey::core {

namespace {

template <class T, class Predicate>
void drop_entries(std::vector<T>& xs, Predicate applies) {
  xs.erase(std::remove_if(xs.begin(), xs.end(), applies), xs.end());
}

/// Whether `x` has no such user, but remembers its credentials.
bool has_removed(const access_policy& x, const std::string& name) {
  return x.find(name) == nullptr
         && std::any_of(x.retired.begin(), x.retired.end(), [&](const auto& y) {
              return y.user == name
                     && y.what != retired_secret::kind::certificate;
            });
}

/// Only the salt identifies a password, so one that was set in this cluster may
/// be any of the retired ones. It may also be a good one, so its entry in
/// `retired` matches no password.
void drop_doubtful_secrets(user& x, const user& saved,
                           const access_policy& news,
                           std::vector<retired_secret>& retired) {
  auto lost = retired_of(news, x.name, retired_secret::kind::password);
  auto has_same_history
    = std::any_of(lost.begin(), lost.end(), [&x](const auto& entry) {
        return x.has_password(entry.hash.salt);
      });
  drop_entries(x.passwords, [&](const password_hash& hash) {
    retired_secret entry{retired_secret::kind::password, x.name, hash};
    if (has_same_history)
      return remembers(news, entry);
    if (lost.empty() || saved.has_password(hash.salt))
      return false;
    entry.hash.key = unusable_password().key;
    if (is_usable(hash))
      retired.push_back(std::move(entry));
    return true;
  });
  drop_entries(x.access_keys, [&news](const access_key& key) {
    return is_retired(news, key);
  });
}

user without_retired_secrets(user x, const access_policy& policy) {
  drop_entries(x.passwords, [&](const password_hash& hash) {
    return remembers(policy, {retired_secret::kind::password, x.name, hash});
  });
  drop_entries(x.access_keys, [&policy](const access_key& key) {
    return is_retired(policy, key);
  });
  return x;
}

void take_secrets(user& x, const user& saved, bool overwrites) {
  if (has_usable_password(saved) && (overwrites || !has_usable_password(x)))
    x.passwords = saved.passwords;
  if (!saved.access_keys.empty() && (overwrites || x.access_keys.empty()))
    x.access_keys = saved.access_keys;
}

void take_rights(user& x, const user& from) {
  x.role = from.role;
  x.grants = from.grants;
  x.table_grants = from.table_grants;
}

/// The rights that both have.
user common_rights(const user& x, const user& y) {
  if (x.role == cluster_role::admin)
    return y;
  if (y.role == cluster_role::admin
      || (x.role == y.role && x.grants == y.grants
          && x.table_grants == y.table_grants))
    return x;
  user result;
  result.role = std::min(x.role, y.role);
  for (const auto* one : {&x, &y}) {
    for (const auto& [name, unused] : one->grants)
      if (auto right = std::min(x.right_on(name), y.right_on(name));
          right != keyspace_right::none)
        result.grants[name] = right;
    for (const auto& [name, unused] : one->table_grants) {
      auto keyspace = name.substr(0, name.find('/'));
      auto table = name.substr(keyspace.size() + 1);
      if (auto right
          = std::min(x.right_on(keyspace, table), y.right_on(keyspace, table));
          right != keyspace_right::none)
        result.table_grants[name] = right;
    }
  }
  return result;
}

void lock_if_without_credentials(user& x) {
  if (has_usable_password(x) || x.by_certificate || !x.access_keys.empty())
    drop_entries(x.passwords, [](const password_hash& hash) {
      return !is_usable(hash);
    });
  else if (x.passwords.empty())
    x.passwords = {unusable_password()};
}

} // namespace

access_policy restored_users(const access_policy& current,
                             const access_policy& saved,
                             const restore_terms& terms) {
  // The cluster has already dealt with what it remembers.
  auto news = saved;
  drop_entries(news.retired, [&current](const retired_secret& x) {
    return remembers(current, x);
  });
  const auto own_history = terms.is_standby ? access_policy{} : current;
  auto overwrites = terms.overwrites || terms.is_standby;
  auto takes_rights = overwrites || !current.enforced;
  access_policy result{current.enforced || saved.enforced, current.users,
                       saved.retired};
  drop_entries(result.users, [&](const user& x) {
    return x.name != terms.own_user && has_removed(news, x.name);
  });
  for (const auto& whole : saved.users) {
    if (has_removed(own_history, whole.name))
      continue;
    // The saved secrets may be older than the rest of the description.
    auto wanted = without_retired_secrets(without_retired_secrets(whole, saved),
                                          own_history);
    const auto* existing = current.find(wanted.name);
    auto x = existing != nullptr ? *existing : wanted;
    if (existing != nullptr) {
      take_rights(x, takes_rights ? wanted : common_rights(x, wanted));
      if (x.name != terms.own_user) {
        x.by_certificate = wanted.by_certificate
                           && (takes_rights || x.by_certificate)
                           && !has_lost_certificate_login(own_history, x.name);
        drop_doubtful_secrets(x, wanted, news, result.retired);
      }
      take_secrets(x, wanted, overwrites);
    }
    lock_if_without_credentials(x);
    put_user(result, std::move(x));
  }
  return result;
}

void put_user(access_policy& policy, user x) {
  remove_user(policy, x.name);
  auto& users = policy.users;
  auto at = std::find_if(users.begin(), users.end(), [&x](const user& y) {
    return y.name > x.name;
  });
  users.insert(at, std::move(x));
}

void remove_user(access_policy& policy, std::string_view name) {
  drop_entries(policy.users, [name](const user& x) {
    return x.name == name;
  });
}

} // namespace covey::core
