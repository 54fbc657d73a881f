// Changes to the users of a cluster.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

#include <optional>
#include <string>

namespace covey::core {

/// For `alter`, whatever is not given stays as it is.
struct access_change {
  enum class verb : uint8_t { add, alter, remove, enable, disable };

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
};

/// Returns why the change is refused, or nothing. The caller must discard the
/// policy after a refusal, and check it with `problem_of` otherwise.
std::string apply_change(access_policy& policy, const access_change& change);

/// What has changed, for logs and replies. Empty if nothing has.
std::string difference(const access_policy& from, const access_policy& to);

} // namespace covey::core
