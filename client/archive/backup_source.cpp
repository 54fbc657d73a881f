#include "covey/client/archive/backup_source.hpp"

#include "covey/client/description/saved_description.hpp"

namespace covey::client {

backup_manifest manifest_of_cluster(const common_arguments& opts,
                                    const wire::StatusReply& status) {
  backup_manifest result;
  result.cluster = status.cluster();
  if (opts.keyspace_given)
    result.only = opts.request.keyspace;
  if (opts.keyspace_given && find_keyspace(status, result.only) == nullptr)
    throw backup_error{"there is no keyspace " + result.only,
                       errc::unknown_keyspace};
  for (const auto& ks : status.keyspaces())
    if (!is_cache(ks) && (!opts.keyspace_given || ks.name() == result.only))
      result.keyspaces.emplace_back().settings = ks;
  if (result.keyspaces.empty())
    throw backup_error{
      "a cache cannot be backed up; choose a keyspace with another policy"};
  return result;
}

void add_description(const backup_arguments& opts, client& kv,
                     const wire::StatusReply& status, backup_manifest& out) {
  if (opts.keyspace_given)
    return;
  if (auto error
      = save_description(opts, kv, status, opts.secrets_key, out.description);
      error.code != errc::none)
    throw backup_error{"cannot save the users: " + error.text, error.code};
}

void check_same_source(const backup_location& location,
                       const backup_manifest& old,
                       const backup_manifest& next) {
  auto start = "'" + location.store().path_of() + "' contains backups of ";
  if (old.cluster != next.cluster)
    throw backup_error{start + "cluster " + old.cluster + ", not "
                       + next.cluster
                       + "; use a separate directory for each cluster"};
  if (old.only != next.only)
    throw backup_error{
      start + (old.only.empty() ? "all keyspaces" : "keyspace " + old.only)
      + "; use another directory"};
}

} // namespace covey::client
