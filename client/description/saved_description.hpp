// The description of a cluster in a backup.

#pragma once

#include "covey/client/backup/manifest.hpp"
#include "covey/client/description/cluster_plan.hpp"

namespace covey::client {

/// Includes the users if the caller may list them, and their secrets if
/// `secrets_key` is not empty. Warns of what is left out.
failure save_description(const common_arguments& opts, client& kv,
                         const wire::StatusReply& status,
                         const std::string& secrets_key,
                         saved_description& out);

/// The arguments of covey restore that affect the description.
struct description_rules {
  /// Decrypts the users' secrets. Without a key, the secrets are left out.
  std::string secrets_key;
  /// Apply the description even to a cluster that is in use.
  bool with_description = false;
  /// The cluster is a standby that is being promoted.
  bool promotes = false;
};

/// Adds what a cluster lacks of a saved description. Settings that an operator
/// has changed from their defaults stay, and so do existing users.
class description_restore {
public:
  description_restore(const common_arguments& opts, client& kv,
                      description_rules rules)
    : opts_(opts), kv_(kv), rules_(std::move(rules)) {}

  /// Call it before anything is written. Returns an error, such as for a wrong
  /// key, or nothing.
  std::string open(const saved_description& saved);
  /// An existing keyspace with the settings that `finish` will give it.
  wire::KeyspaceStatus preview(wire::KeyspaceStatus ks) const;
  /// Call it after the data, which quotas and default TTLs would affect.
  /// Returns the exit code.
  int finish(bool with_keyspaces = true, bool with_users = true);

private:
  void plan_keyspace(const std::string& name, cluster_plan& plan) const;
  void plan_users(cluster_plan& plan) const;
  void plan_settings(cluster_plan& plan) const;

  const common_arguments& opts_;
  client& kv_;
  description_rules rules_;
  cluster_description wanted_;
  std::optional<core::access_policy> secrets_;
  bool has_sealed_secrets_ = false;
};

} // namespace covey::client
