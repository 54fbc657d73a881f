// Combines the users of a cluster with those of a backup.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

namespace covey::core {

struct restore_terms {
  /// The backup's rights and secrets replace those of existing users.
  bool overwrites = false;
  /// The cluster is a standby, so the backup is newer than its own history.
  bool is_standby = false;
  /// Stays, and keeps its ways to log in unless secrets are overwritten.
  std::string own_user;
};

/// What a restore into another cluster leaves. It never switches access control
/// off. No credentials work that either side has retired, and an existing user
/// gets no further rights unless `terms` say so or access control is off.
///
/// A user of `saved` has no secrets if the backup lacks them. The `retired` of
/// the result are those of `saved`.
access_policy restored_users(const access_policy& current,
                             const access_policy& saved,
                             const restore_terms& terms);

/// Adds the user, or replaces the one with its name.
void put_user(access_policy& policy, user x);
void remove_user(access_policy& policy, std::string_view name);

} // namespace covey::core
