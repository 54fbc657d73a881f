// The users of a cluster and their rights (docs/internals/design/access.md).

#pragma once

#include "covey/core/base/bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// What a user may do in a keyspace. Each right includes the lower ones.
/// DO NOT REORDER: these numbers travel and are stored.
enum class keyspace_right : uint8_t {
  none = 0,
  read = 1,
  write = 2,
  admin = 3
};

/// What a user may do to the cluster. `admin` includes every keyspace right.
/// DO NOT REORDER: these numbers travel and are stored.
enum class cluster_role : uint8_t { none = 0, monitor = 1, admin = 2 };

const char* to_string(keyspace_right x);
const char* to_string(cluster_role x);
/// "none" is not a right that can be granted.
std::optional<keyspace_right> parse_right(std::string_view text);
std::optional<cluster_role> parse_role(std::string_view text);

/// The result of PBKDF2-HMAC-SHA256 (RFC 8018).
struct password_hash {
  static constexpr size_t salt_bytes = 16;
  static constexpr size_t key_bytes = 32;
  /// The recommendation of OWASP.
  static constexpr uint32_t usual_iterations = 600'000;
  static constexpr uint32_t min_iterations = 100'000;
  static constexpr uint32_t max_iterations = 2'000'000;

  uint32_t iterations = usual_iterations;
  /// Random, so it also identifies the password.
  std::string salt;
  std::string key;
};

/// Signs requests to the DynamoDB port. SigV4 needs the secret itself, so it
/// must never be logged or listed.
struct access_key {
  static constexpr size_t id_bytes = 20;
  static constexpr size_t secret_bytes = 40;

  /// Capital letters and digits. Unique in the cluster.
  std::string id;
  std::string secret;
};

using grant_map = std::map<std::string, keyspace_right, std::less<>>;

/// Whether a grant is on tables, rather than on a keyspace.
inline bool names_tables(std::string_view grant) {
  return grant.find('/') != std::string_view::npos;
}

/// In `user::grants`: all keyspaces, including later ones.
inline constexpr std::string_view all_keyspaces = "*";

inline constexpr size_t max_users = 1000;
inline constexpr size_t max_grants = 256;
/// The current password, and the previous one during a rotation.
inline constexpr size_t max_passwords = 2;
inline constexpr size_t max_access_keys = 2;
inline constexpr size_t max_password_bytes = 1024;
/// Half of what an epoch may take, so that users never crowd out members.
inline constexpr size_t max_policy_bytes = 512 << 10;

struct user {
  std::string name;
  /// A client certificate with the user's name as its common name is enough.
  bool by_certificate = false;
  /// Newest first.
  std::vector<password_hash> passwords;
  cluster_role role = cluster_role::none;
  /// By keyspace name, or `all_keyspaces`. The keyspace need not exist.
  grant_map grants;
  /// By "KEYSPACE/TABLE" or "KEYSPACE/PREFIX*". They count only on the DynamoDB
  /// port.
  grant_map table_grants{};
  /// Oldest first.
  std::vector<access_key> access_keys{};

  keyspace_right right_on(std::string_view keyspace) const;
  /// The highest of the rights on the keyspace and on the table.
  keyspace_right right_on(std::string_view keyspace,
                          std::string_view table) const;
  bool has_password(std::string_view salt) const;
  /// Null if the user has no such key.
  const access_key* find_key(std::string_view id) const;
  /// If so, older versions cannot read the epoch.
  bool has_keys_or_table_grants() const {
    return !access_keys.empty() || !table_grants.empty();
  }
};

/// Credentials that a user had, and must not get back by accident.
struct retired_secret {
  /// DO NOT REORDER: these numbers travel and are stored.
  enum class kind : uint8_t {
    password = 0,
    access_key = 1,
    /// A command has ended the user's logins by certificate.
    certificate_login = 2,
    /// One certificate, which no longer identifies the user.
    certificate = 3,
  };

  kind what = kind::password;
  /// The user may have been removed.
  std::string user;
  /// Of a password.
  password_hash hash{};
  /// The SHA-256 of an access key, or the serial number of a certificate.
  std::string fingerprint{};
};

/// Part of the epoch.
struct access_policy {
  bool enforced = false;
  /// Sorted by name.
  std::vector<user> users;
  /// Oldest first. `write_policy` omits them; see retired_secrets.hpp.
  std::vector<retired_secret> retired{};

  /// Null if there is no such user.
  const user* find(std::string_view name) const;
  /// Null if no user has this access key.
  const user* owner_of(std::string_view key_id) const;
  /// If so, the epoch omits it, and older versions can read the epoch.
  bool empty() const {
    return !enforced && users.empty();
  }
};

/// The first thing that makes the policy unusable; empty if it is sound.
std::string problem_of(const access_policy& x);

void write_policy(byte_writer& out, const access_policy& x);
/// The result may have a problem.
bool read_policy(byte_reader& in, access_policy& x);

} // namespace covey::core
