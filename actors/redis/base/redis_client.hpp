// What a Redis client has chosen, and who it is.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/flow/user_accounts.hpp"
#include "covey/core/redis/client_rights.hpp"

#include <memory>
#include <set>
#include <string>

namespace covey::redis {

using rights_ptr = std::shared_ptr<const core::client_rights>;

/// A client, as its commands have made it.
struct redis_client {
  uint64_t id = 0;
  std::string address;
  /// RESP2 or RESP3.
  int protocol = 2;
  size_t database = 0;
  std::string name;
  /// Never null in a session. Replaced by a login or a change of the users.
  rights_ptr rights;
  core::user_login login;
  /// The keyspace's, unless the client has chosen another one.
  core::consistency level;
  /// After READONLY.
  bool accepts_stale_reads = false;
  bool is_on_sentinel_port = false;
  /// The node then answers only for its own slots and subscribers.
  bool is_on_cluster_port = false;
  /// After CLIENT REPLY OFF, and after CLIENT REPLY SKIP.
  bool wants_no_replies = false;
  bool skips_next_reply = false;
  /// From CLIENT SETINFO.
  std::string library;
  std::string library_version;
  /// The members whose tracking clients send this one their invalidations.
  std::set<core::member_index> redirecting_members;
  /// False once it has gone: what takes long is to end then.
  std::shared_ptr<bool> is_there = std::make_shared<bool>(true);
};

/// For HELLO and INFO.
inline const char* mode_of(bool is_on_sentinel_port, bool is_on_cluster_port) {
  return is_on_sentinel_port  ? "sentinel"
         : is_on_cluster_port ? "cluster"
                              : "standalone";
}

} // namespace covey::redis
