#include "covey/client/archive/backup_source.hpp"

#include "covey/client/archive/point_series.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/messages/backup_update.hpp"

namespace covey::client {

backup_manifest manifest_of_cluster(const common_arguments& opts,
                                    const wire::StatusReply& status) {
  backup_manifest result;
  result.cluster = status.cluster();
  if (opts.keyspace_given)
    result.only = opts.request.keyspace;
  if (opts.keyspace_given && find_keyspace(status, result.only) == nullptr)
    throw tool_error{"there is no keyspace " + result.only,
                     errc::unknown_keyspace};
  for (const auto& ks : status.keyspaces())
    if (!is_cache(ks) && (!opts.keyspace_given || ks.name() == result.only))
      result.keyspaces.emplace_back().settings = ks;
  if (result.keyspaces.empty())
    throw tool_error{
      "a cache cannot be backed up; choose a keyspace with another policy"};
  return result;
}

void add_description(const backup_arguments& opts, client& kv,
                     const wire::StatusReply& status, backup_manifest& out) {
  if (auto error
      = save_description(opts, kv, status, opts.secrets_key, out.description);
      error.code != errc::none)
    throw tool_error{"cannot save the users: " + error.text, error.code};
}

wire::StatusReply describe_with_id(const common_arguments& opts, client& kv) {
  auto status = checked_reply(kv.describe(opts.request));
  if (status.cluster_id() != 0)
    return status;
  checked_reply(
    kv.status(opts.request, encode_backup_update({cluster_id_request{}})));
  return checked_reply(kv.describe(opts.request));
}

std::string other_source(const backup_manifest& owner,
                         const backup_manifest& x) {
  if (owner.cluster != x.cluster)
    return "cluster " + owner.cluster + ", not " + x.cluster
           + "; use a separate directory for each cluster";
  if (auto id = owner.point.cluster_id;
      id != 0 && x.point.cluster_id != 0 && id != x.point.cluster_id)
    return "another cluster with this name; a rebuilt or promoted cluster "
           "needs a new location";
  // The point of a keyspace does not say whether there are others.
  auto is_keyspace_point = [](const backup_manifest& m) {
    return m.point.origin != 0;
  };
  if (owner.only != x.only && !is_keyspace_point(owner)
      && !is_keyspace_point(x))
    return (owner.only.empty() ? "all keyspaces" : "keyspace " + owner.only)
           + "; use another directory";
  return {};
}

backup_manifest owner_of_points(backup_location& location) {
  auto names = point_series::keyspaces_in(location);
  names.insert(names.begin(), "");
  for (const auto& name : names) {
    point_series series{location, name};
    if (auto x = series.readable_up_to(series.newest()); x.point.number != 0)
      return x;
  }
  return {};
}

backup_manifest owner_of_backups(backup_location& location) {
  auto ids = location.backups();
  for (auto id = ids.rbegin(); id != ids.rend(); ++id)
    try {
      return location.backup(*id);
    } catch (const tool_error& error) {
      if (!error.is_data_loss())
        throw;
    }
  return {};
}

void check_owner(const backup_location& location, const backup_manifest& owner,
                 const wire::StatusReply& status, const std::string& only) {
  backup_manifest next;
  next.cluster = status.cluster();
  next.only = only;
  // The owner's ID is never 1, and the owner has not forgotten its ID.
  next.point.cluster_id = std::max<uint64_t>(status.cluster_id(), 1);
  if (auto why = owner.id.empty() ? "" : other_source(owner, next);
      !why.empty())
    throw tool_error{"'" + location.store().path_of() + "' contains backups of "
                       + why,
                     owner.cluster == next.cluster && owner.only == only
                       ? tool_error::kind::usage
                       : tool_error::kind::failed};
}

} // namespace covey::client
