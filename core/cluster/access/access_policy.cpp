#include "covey/core/cluster/access/access_policy.hpp"

#include "covey/core/base/name.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

constexpr const char* name_rule
  = "; use 1 to 64 characters from A-Z a-z 0-9 . _ -";

constexpr uint8_t flag_by_certificate = 1;
/// Table grants and access keys follow. Older releases reject the flag.
constexpr uint8_t flag_keys_and_tables = 2;

constexpr size_t min_table_name_size = 3;
constexpr size_t max_table_name_size = 255;

bool is_sound(const password_hash& x) {
  return x.salt.size() == password_hash::salt_bytes
         && x.key.size() == password_hash::key_bytes
         && x.iterations >= password_hash::min_iterations
         && x.iterations <= password_hash::max_iterations;
}

bool is_valid_key(const access_key& x) {
  return x.id.size() == access_key::id_bytes
         && x.secret.size() == access_key::secret_bytes
         && std::all_of(x.id.begin(), x.id.end(), [](char c) {
              return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            });
}

bool is_table_grant(std::string_view x) {
  auto slash = x.find('/');
  if (slash == std::string_view::npos || !is_name(x.substr(0, slash)))
    return false;
  auto table = x.substr(slash + 1);
  if (x.back() == '*')
    table.remove_suffix(1);
  else if (table.size() < min_table_name_size)
    return false;
  return table.size() <= max_table_name_size
         && std::all_of(table.begin(), table.end(), [](char c) {
              return is_name({&c, 1});
            });
}

bool covers_table(std::string_view grant, std::string_view keyspace,
                  std::string_view table) {
  auto slash = grant.find('/');
  if (grant.substr(0, slash) != keyspace)
    return false;
  auto pattern = grant.substr(slash + 1);
  if (grant.back() != '*')
    return pattern == table;
  pattern.remove_suffix(1);
  return table.substr(0, pattern.size()) == pattern;
}

std::string problem_of_grants(const user& x) {
  if (x.grants.size() > max_grants)
    return "user " + x.name + " has rights on more than "
           + std::to_string(max_grants) + " keyspaces; grant them on '*'";
  if (x.table_grants.size() > max_grants)
    return "user " + x.name + " has more than " + std::to_string(max_grants)
           + " grants on tables; grant the rights on 'KEYSPACE/PREFIX*'";
  for (const auto& grant : x.grants)
    if (grant.first != all_keyspaces && !is_name(grant.first))
      return std::string{"the keyspace name is invalid"} + name_rule;
  for (const auto& grant : x.table_grants)
    if (!is_table_grant(grant.first))
      return "the grant on a table is invalid; use KEYSPACE/TABLE or "
             "KEYSPACE/PREFIX*, where a table name has 3 to 255 characters "
             "from A-Z a-z 0-9 . _ -";
  for (const auto* grants : {&x.grants, &x.table_grants})
    for (const auto& [name, right] : *grants)
      if (right == keyspace_right::none || right > keyspace_right::admin)
        return "user " + x.name + " has an unknown right";
  return {};
}

/// An access key is of no use outside the DynamoDB port.
bool can_log_in(const user& x) {
  return x.by_certificate || !x.passwords.empty();
}

std::string problem_of(const user& x) {
  if (!is_name(x.name))
    return std::string{"the user name is invalid"} + name_rule;
  if (x.role > cluster_role::admin)
    return "user " + x.name + " has an unknown role";
  if (!can_log_in(x) && x.access_keys.empty())
    return "user " + x.name
           + " needs a password or a certificate to log in, or an access key";
  if (x.passwords.size() > max_passwords
      || !std::all_of(x.passwords.begin(), x.passwords.end(), is_sound))
    return "user " + x.name + " has a malformed password hash";
  if (x.access_keys.size() > max_access_keys
      || !std::all_of(x.access_keys.begin(), x.access_keys.end(), is_valid_key))
    return "user " + x.name + " has a malformed access key";
  return problem_of_grants(x);
}

void write_grants(byte_writer& out, const grant_map& grants) {
  out.varint(grants.size());
  for (const auto& [name, right] : grants) {
    out.bytes(name);
    out.u8(static_cast<uint8_t>(right));
  }
}

void read_grants(byte_reader& in, grant_map& grants) {
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    std::string name{in.bytes()};
    grants[name] = static_cast<keyspace_right>(in.u8());
  }
}

void write_user(byte_writer& out, const user& x) {
  out.bytes(x.name);
  out.u8((x.by_certificate ? flag_by_certificate : 0)
         | (x.has_keys_or_table_grants() ? flag_keys_and_tables : 0));
  out.u8(static_cast<uint8_t>(x.role));
  out.varint(x.passwords.size());
  for (const auto& hash : x.passwords) {
    out.u32(hash.iterations);
    out.bytes(hash.salt);
    out.bytes(hash.key);
  }
  write_grants(out, x.grants);
  if (!x.has_keys_or_table_grants())
    return;
  write_grants(out, x.table_grants);
  out.varint(x.access_keys.size());
  for (const auto& key : x.access_keys) {
    out.bytes(key.id);
    out.bytes(key.secret);
  }
}

void read_user(byte_reader& in, user& x) {
  x.name = in.bytes();
  auto flags = in.u8();
  x.by_certificate = (flags & flag_by_certificate) != 0;
  x.role = static_cast<cluster_role>(in.u8());
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& hash = x.passwords.emplace_back();
    hash.iterations = in.u32();
    hash.salt = in.bytes();
    hash.key = in.bytes();
  }
  read_grants(in, x.grants);
  if ((flags & flag_keys_and_tables) == 0)
    return;
  read_grants(in, x.table_grants);
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& key = x.access_keys.emplace_back();
    key.id = in.bytes();
    key.secret = in.bytes();
  }
}

} // namespace

const char* to_string(keyspace_right x) {
  switch (x) {
    case keyspace_right::read:
      return "read";
    case keyspace_right::write:
      return "write";
    case keyspace_right::admin:
      return "admin";
    default:
      return "none";
  }
}

const char* to_string(cluster_role x) {
  switch (x) {
    case cluster_role::monitor:
      return "monitor";
    case cluster_role::admin:
      return "admin";
    default:
      return "none";
  }
}

std::optional<keyspace_right> parse_right(std::string_view text) {
  for (auto x :
       {keyspace_right::read, keyspace_right::write, keyspace_right::admin})
    if (text == to_string(x))
      return x;
  return std::nullopt;
}

std::optional<cluster_role> parse_role(std::string_view text) {
  for (auto x :
       {cluster_role::none, cluster_role::monitor, cluster_role::admin})
    if (text == to_string(x))
      return x;
  return std::nullopt;
}

keyspace_right user::right_on(std::string_view keyspace) const {
  if (role == cluster_role::admin)
    return keyspace_right::admin;
  auto result = keyspace_right::none;
  for (auto granted : {keyspace, all_keyspaces})
    if (auto i = grants.find(granted); i != grants.end())
      result = std::max(result, i->second);
  return result;
}

keyspace_right user::right_on(std::string_view keyspace,
                              std::string_view table) const {
  auto result = right_on(keyspace);
  for (const auto& [grant, right] : table_grants)
    if (right > result && covers_table(grant, keyspace, table))
      result = right;
  return result;
}

const access_key* user::find_key(std::string_view id) const {
  for (const auto& key : access_keys)
    if (key.id == id)
      return &key;
  return nullptr;
}

bool user::has_password(std::string_view salt) const {
  return std::any_of(passwords.begin(), passwords.end(), [salt](const auto& x) {
    return x.salt == salt;
  });
}

const user* access_policy::find(std::string_view name) const {
  auto i = std::lower_bound(users.begin(), users.end(), name,
                            [](const user& x, std::string_view y) {
                              return x.name < y;
                            });
  return i != users.end() && i->name == name ? &*i : nullptr;
}

const user* access_policy::owner_of(std::string_view key_id) const {
  for (const auto& x : users)
    if (x.find_key(key_id) != nullptr)
      return &x;
  return nullptr;
}

std::string problem_of(const access_policy& x) {
  if (x.users.size() > max_users)
    return "a cluster can have at most " + std::to_string(max_users) + " users";
  auto has_admin = false;
  std::set<std::string_view> key_ids;
  for (size_t i = 0; i < x.users.size(); ++i) {
    if (auto problem = problem_of(x.users[i]); !problem.empty())
      return problem;
    if (i > 0 && x.users[i - 1].name >= x.users[i].name)
      return "the users are not sorted by name";
    for (const auto& key : x.users[i].access_keys)
      if (!key_ids.insert(key.id).second)
        return "access key " + key.id + " already exists";
    if (x.users[i].role == cluster_role::admin && can_log_in(x.users[i]))
      has_admin = true;
  }
  if (x.enforced && !has_admin)
    return "access control needs a user with the role admin and a password or "
           "certificate; add one first";
  std::string bytes;
  byte_writer out{bytes};
  write_policy(out, x);
  if (bytes.size() > max_policy_bytes)
    return "the users and their rights would exceed "
           + std::to_string(max_policy_bytes >> 10) + " KB; remove some first";
  return {};
}

void write_policy(byte_writer& out, const access_policy& x) {
  out.u8(x.enforced ? 1 : 0);
  out.varint(x.users.size());
  for (const auto& one : x.users)
    write_user(out, one);
}

bool read_policy(byte_reader& in, access_policy& x) {
  x.enforced = in.u8() != 0;
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    read_user(in, x.users.emplace_back());
  return in.ok();
}

} // namespace covey::core
