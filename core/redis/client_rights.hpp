// What one Redis connection may do.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"
#include "covey/core/redis/command_rules.hpp"
#include "covey/core/redis/users_file.hpp"

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace covey::core {

/// What a connection has proved. One password can be valid both for a user of
/// the cluster and for a user of the users file.
struct redis_identity {
  credentials cluster;
  /// The name is empty without such a login.
  users_file::entry in_file;
};

/// Everything besides its identity that decides the rights of a connection.
struct port_policy {
  /// Never null.
  std::shared_ptr<const access_policy> cluster;
  /// Null without redis.users-file.
  std::shared_ptr<const users_file> file;
  /// The keyspace of each database.
  std::shared_ptr<const std::vector<std::string>> databases;

  /// Null also while access control is on.
  const users_file* active_file() const {
    return cluster->enforced ? nullptr : file.get();
  }
};

/// Immutable, with the right on each database looked up in advance.
class client_rights {
public:
  client_rights(port_policy policy, redis_identity who);

  const redis_identity& identity() const {
    return who_;
  }
  const permissions& may() const {
    return may_;
  }
  /// For ACL WHOAMI and CLIENT LIST.
  const std::string& user() const {
    return user_;
  }
  /// For the log: "user app", "an anonymous client".
  std::string describe() const;
  /// For the audit log; empty for an anonymous client.
  const std::string& audited_user() const {
    return policy_.active_file() != nullptr && !who_.in_file.name.empty()
             ? who_.in_file.name
             : who_.cluster.name();
  }
  /// The keyspaces to which these rights refer, by database.
  const std::vector<std::string>& databases() const {
    return *policy_.databases;
  }
  bool has(keyspace_right right, size_t database) const {
    return database < by_database_.size() && by_database_[database] >= right;
  }
  /// The NOAUTH or NOPERM error for a command line that is run in `database`,
  /// or nothing. A command without a rule needs the role admin.
  std::optional<std::string> refusal(const command_rule* rule,
                                     const std::vector<std::string>& line,
                                     size_t database) const;

  /// Has bit N set if the connection meets the `command_need` N in `database`.
  uint32_t met_needs(size_t database) const;

private:
  struct database_right {
    keyspace_right right;
    size_t database;
  };
  using missing_right = std::variant<database_right, cluster_role>;

  /// These return what is missing, or nothing.
  std::optional<missing_right> lacks(command_need need,
                                     const std::vector<std::string>& line,
                                     size_t database) const;
  std::optional<missing_right> lacks(keyspace_right right,
                                     size_t database) const;
  std::optional<missing_right> lacks(cluster_role role) const;
  std::string explain(const missing_right& x) const;

  port_policy policy_;
  redis_identity who_;
  permissions may_;
  std::string user_ = "default";
  std::vector<keyspace_right> by_database_;
};

/// The database with that number, or `otherwise` if there is none.
size_t database_or(std::string_view number, size_t count, size_t otherwise);

} // namespace covey::core
