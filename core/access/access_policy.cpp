#include "covey/core/access/access_policy.hpp"

#include "covey/core/base/name.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr const char* name_rule
  = "; use 1 to 64 characters from A-Z a-z 0-9 . _ -";

bool is_sound(const password_hash& x) {
  return x.salt.size() == password_hash::salt_bytes
         && x.key.size() == password_hash::key_bytes
         && x.iterations >= password_hash::min_iterations
         && x.iterations <= password_hash::max_iterations;
}

std::string problem_of(const user& x) {
  if (!is_name(x.name))
    return std::string{"the user name is invalid"} + name_rule;
  if (x.role > cluster_role::admin)
    return "user " + x.name + " has an unknown role";
  if (!x.by_certificate && x.passwords.empty())
    return "user " + x.name + " needs a password or a certificate to log in";
  if (x.passwords.size() > max_passwords
      || !std::all_of(x.passwords.begin(), x.passwords.end(), is_sound))
    return "user " + x.name + " has a malformed password hash";
  if (x.grants.size() > max_grants)
    return "user " + x.name + " has rights on more than "
           + std::to_string(max_grants) + " keyspaces; grant them on '*'";
  for (const auto& [keyspace, right] : x.grants) {
    if (keyspace != all_keyspaces && !is_name(keyspace))
      return std::string{"the keyspace name is invalid"} + name_rule;
    if (right == keyspace_right::none || right > keyspace_right::admin)
      return "user " + x.name + " has an unknown right";
  }
  return {};
}

void write_user(byte_writer& out, const user& x) {
  out.bytes(x.name);
  out.u8(x.by_certificate ? 1 : 0);
  out.u8(static_cast<uint8_t>(x.role));
  out.varint(x.passwords.size());
  for (const auto& hash : x.passwords) {
    out.u32(hash.iterations);
    out.bytes(hash.salt);
    out.bytes(hash.key);
  }
  out.varint(x.grants.size());
  for (const auto& [keyspace, right] : x.grants) {
    out.bytes(keyspace);
    out.u8(static_cast<uint8_t>(right));
  }
}

void read_user(byte_reader& in, user& x) {
  x.name = in.bytes();
  x.by_certificate = in.u8() != 0;
  x.role = static_cast<cluster_role>(in.u8());
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& hash = x.passwords.emplace_back();
    hash.iterations = in.u32();
    hash.salt = in.bytes();
    hash.key = in.bytes();
  }
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    std::string keyspace{in.bytes()};
    x.grants[keyspace] = static_cast<keyspace_right>(in.u8());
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

keyspace_right user::right_on(std::string_view keyspace) const {
  if (role == cluster_role::admin)
    return keyspace_right::admin;
  auto result = keyspace_right::none;
  for (auto granted : {keyspace, all_keyspaces})
    if (auto i = grants.find(granted); i != grants.end())
      result = std::max(result, i->second);
  return result;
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

std::string problem_of(const access_policy& x) {
  if (x.users.size() > max_users)
    return "a cluster can have at most " + std::to_string(max_users) + " users";
  auto has_admin = false;
  for (size_t i = 0; i < x.users.size(); ++i) {
    if (auto problem = problem_of(x.users[i]); !problem.empty())
      return problem;
    if (i > 0 && x.users[i - 1].name >= x.users[i].name)
      return "the users are not sorted by name";
    has_admin = has_admin || x.users[i].role == cluster_role::admin;
  }
  if (x.enforced && !has_admin)
    return "access control needs a user with the role admin; add one first";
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
