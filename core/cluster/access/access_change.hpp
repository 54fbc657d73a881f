// Changes to the users of a cluster.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

#include <optional>
#include <string>

namespace covey::core {

/// For `alter`, whatever is not given stays as it is.
struct access_change {
  enum class verb : uint8_t { add, alter, remove, enable, disable, replace };

  verb what = verb::alter;
  std::string name;
  std::optional<bool> by_certificate;
  std::optional<cluster_role> role;
  /// On keyspaces or tables. `keyspace_right::none` revokes a grant.
  std::map<std::string, keyspace_right> grants;
  /// Becomes the newest password.
  std::optional<password_hash> password;
  /// How many of the present passwords stay, newest first.
  size_t kept_passwords = max_passwords;
  /// The IDs of access keys to remove before `new_key` is added.
  std::vector<std::string> dropped_keys;
  std::optional<access_key> new_key;
  /// Of `replace`, which is refused unless the present policy has this hash.
  access_policy replacement{};
  uint64_t replaced_hash = 0;
  /// Users and the serial numbers of their certificates.
  std::vector<std::pair<std::string, std::string>> revoked_certificates{};
  /// Forgets the revoked certificates of the user `name`.
  bool clears_revoked_certificates = false;
};

std::string encode_policy(const access_policy& x);
/// Nothing if the bytes are malformed, or if the policy has a problem.
std::optional<access_policy> decode_policy(std::string_view bytes);
uint64_t policy_hash(const access_policy& x);

/// Returns why the change is refused, or nothing. The caller must discard the
/// policy after a refusal, and check it with `problem_of` otherwise.
std::string apply_change(access_policy& policy, const access_change& change);

/// What has changed, for logs and replies. Empty if nothing has.
std::string difference(const access_policy& from, const access_policy& to);

/// The previous state of each user that was removed or has other rights now.
std::vector<std::string> former_rights(const access_policy& from,
                                       const access_policy& to);

} // namespace covey::core
