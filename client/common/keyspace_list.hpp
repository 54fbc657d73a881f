// The keyspaces of a cluster, for people and for programs.

#pragma once

#include "covey/messages/client.pb.h"

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

namespace covey::client {

std::string keyspaces_text(const wire::StatusReply& s);
nlohmann::ordered_json keyspaces_json(const wire::StatusReply& s);

/// Tells how to give the new keyspace `copy` the quotas of `original`, if any.
/// They are not applied, because they could stop the copy halfway.
void warn_of_lost_quota(const char* command,
                        const wire::KeyspaceStatus& original,
                        const std::string& copy);

using keyspace_sender
  = std::function<wire::KeyspaceReply(const wire::KeyspaceRequest&)>;

/// Sends `request`, which adds a copy of a keyspace. This cluster may lack the
/// original's data centres or release, so tagged options are removed from
/// `request`, with a warning, if the cluster accepts it only without them.
wire::KeyspaceReply add_keyspace_copy(const char* command,
                                      wire::KeyspaceRequest& request,
                                      const keyspace_sender& send);

/// In quotes, with escapes for control characters and for bytes that are not
/// UTF-8.
std::string quoted_key(const std::string& key);
/// Where the keyspace's pending split divides its partition: "at slot 5" or
/// "after key 'm'".
std::string split_point(const wire::KeyspaceStatus& k);

} // namespace covey::client
