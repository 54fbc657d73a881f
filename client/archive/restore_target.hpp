// Checks and creates the keyspaces that a restore fills.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/backup/manifest.hpp"
#include "covey/client/description/saved_description.hpp"

namespace covey::client {

/// Prints why the restore ends, and returns `code`.
int stop_restore(const std::string& why, int code);

/// The functions that return an int print their errors, and return exit codes.
class restore_target {
public:
  /// `loses_quotas`: no description will restore the quotas of new keyspaces.
  restore_target(const restore_arguments& opts, client& kv, bool loses_quotas)
    : opts_(opts), kv_(kv), loses_quotas_(loses_quotas) {}

  /// Whether the existing keyspace `here` can take the backup. Changes nothing.
  int check(const backup_keyspace& ks, const wire::KeyspaceStatus& here);
  /// Creates the keyspace if that is needed.
  int make_ready(const backup_keyspace& ks, wire::StatusReply& status);
  void warn_of_settings(const backup_keyspace& ks,
                        const wire::KeyspaceStatus& here,
                        bool has_leaders) const;

private:
  int make(const backup_keyspace& ks);
  wire::KeyspaceReply add(wire::KeyspaceRequest& request);
  /// A keyspace of the same name may be just the default of a new cluster.
  bool must_recreate(const backup_keyspace& ks,
                     const wire::KeyspaceStatus& here) const;
  /// Replaces the empty keyspace `here`, and updates `here`.
  int recreate(const backup_keyspace& ks, wire::KeyspaceStatus& here);
  int replace(const wire::KeyspaceStatus& next);
  int set_read_only(const std::string& name, bool is_on);
  int check_empty(const std::string& name, const core::consistency& level,
                  const std::string& otherwise);
  /// Reads all replicas, because the keys of `here` would be deleted.
  int check_replaceable(const backup_keyspace& ks,
                        const wire::KeyspaceStatus& here);

  const restore_arguments& opts_;
  client& kv_;
  bool loses_quotas_;
};

inline std::string restored_name(const restore_arguments& opts,
                                 const backup_keyspace& ks) {
  return opts.as.empty() ? ks.settings.name() : opts.as;
}

inline description_rules description_rules_of(const restore_arguments& opts) {
  return {opts.secrets_key, opts.with_description, opts.promotes};
}

} // namespace covey::client
