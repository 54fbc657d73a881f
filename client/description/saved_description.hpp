// The description of a cluster in a backup.

#pragma once

#include "covey/client/backup/manifest.hpp"
#include "covey/client/description/cluster_plan.hpp"

namespace covey::client {

/// Includes the users and their revocations if the caller may list them, and
/// their secrets if `secrets_key` is not empty. Warns of what is left out. A
/// backup of one keyspace gets only the state of access control.
failure save_description(const common_arguments& opts, client& kv,
                         const wire::StatusReply& status,
                         const std::string& secrets_key,
                         saved_description& out);

/// For a restore that brings no users. Throws `tool_error` if access control
/// has protected the data of `saved`, and is off in this cluster.
void check_protection(const common_arguments& opts, client& kv,
                      const backup_manifest& saved);

/// Gives a standby the users, revocations and access control of its primary.
/// The user of this command stays an administrator. Throws `tool_error`.
void protect_standby(const common_arguments& opts, client& kv,
                     const saved_description& saved,
                     const std::string& secrets_key);

/// The arguments of covey restore that affect the description.
struct description_rules {
  /// Decrypts the users' secrets. Without a key, the secrets are left out.
  std::string secrets_key;
  /// The saved rights, secrets and ports replace those of the cluster.
  bool with_description = false;
  /// The cluster is a standby, whose users follow those of its primary.
  bool is_standby = false;
  /// The backup is of this cluster, whose present users are therefore newer.
  bool is_source = false;
};

/// Adds what a cluster lacks of a saved description. Settings that an operator
/// has changed from their defaults stay.
class description_restore {
public:
  description_restore(const common_arguments& opts, client& kv,
                      description_rules rules)
    : opts_(opts), kv_(kv), rules_(std::move(rules)) {}

  /// Call it before anything is written. Returns an error, such as for a wrong
  /// key, or nothing.
  std::string open(const saved_description& saved);
  /// Call it after `open`. Takes from the users the rights and secrets that
  /// they no longer have in `later`. Returns an error, or nothing.
  std::string add_later_revocations(const saved_description& later);
  bool has_users() const {
    return wanted_.is_enforced.has_value();
  }
  /// Restores the users, revocations and access control, so call it before the
  /// data. The user of this command is an administrator until `finish`. Throws
  /// `tool_error` if the cluster would be more open than the saved one.
  void protect();
  /// Raises the limits on keys and values that are lower than the saved ones,
  /// so call it before the data. It only warns if it cannot.
  void raise_limits();
  /// For a cluster that has keys which this restore has not written: `finish`
  /// then leaves out the settings that would delete or hide any.
  void guard_data() {
    guards_data_ = true;
  }
  /// An existing keyspace with the settings that `finish` will give it.
  wire::KeyspaceStatus preview(wire::KeyspaceStatus ks) const;
  /// Call it after the data, which quotas and default TTLs would affect.
  /// Begins with `protect` unless that has been called. Returns the exit code.
  int finish(bool with_keyspaces = true, bool with_users = true);

private:
  void plan_keyspace(const std::string& name, cluster_plan& plan) const;
  /// Returns false if the guard has held back some settings.
  bool plan_keyspaces(cluster_plan& plan) const;
  /// Returns an error, or nothing.
  std::string read_users(const saved_description& saved);
  void plan_own_user(cluster_plan& plan) const;
  void warn_of_users(const core::access_policy& restored) const;
  void plan_settings(cluster_plan& plan) const;

  const common_arguments& opts_;
  client& kv_;
  description_rules rules_;
  cluster_description wanted_;
  /// With secrets only if the backup and this command have their key.
  core::access_policy users_;
  bool has_sealed_secrets_ = false;
  bool is_protected_ = false;
  bool guards_data_ = false;
  /// The users that `finish` leaves, once `protect` has restored them.
  std::optional<core::access_policy> restored_;
};

} // namespace covey::client
