// Which keyspace each port and Redis database serves.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

struct epoch;
struct keyspace;

/// Of one node. A member is empty if the node does not open that port.
struct port_keyspaces {
  /// By the numbers of SELECT.
  std::vector<std::string> databases;
  std::string memcached;
  std::string dynamodb;
};

inline constexpr uint32_t max_redis_database = 1023;

/// The N of "redis:N".
std::optional<uint32_t> database_of_port(std::string_view port);
/// True for the values of `keyspace::serves`: "redis:N", "memcached" and
/// "dynamodb".
bool is_port_name(std::string_view port);

/// Empty if the keyspace's settings suit the port.
std::string why_unsuitable(const keyspace& ks, std::string_view port);

/// A keyspace's `serves` takes precedence over the node's settings. The list of
/// databases ends before the first number that has no keyspace.
port_keyspaces served_keyspaces(const epoch& x, port_keyspaces configured);

struct port_problem {
  std::string port;
  /// Includes the port's name and the remedy.
  std::string text;
  bool is_keyspace_missing = false;
};

/// The ports and databases of a node that fail every request.
std::vector<port_problem> port_problems(const epoch& x,
                                        const port_keyspaces& configured);

/// Empty unless flush_all or FLUSHDB would delete another protocol's data.
std::string shared_keyspace_warning(const port_keyspaces& served);

struct port_verdict {
  std::string refusal;
  std::vector<std::string> warnings;
};

/// Refuses a change that stops a port. Removing a keyspace that only the node's
/// settings name gives a warning instead, because scripts remove such a
/// keyspace in order to create it again.
port_verdict judge_ports(const epoch& from, const epoch& to,
                         const port_keyspaces& configured);

/// Whether the keyspace `name` is a standby. Without a name, this asks about
/// the first Redis database and DynamoDB, or without those ports about any
/// keyspace.
bool is_standby_for(const epoch& x, const port_keyspaces& configured,
                    const std::string& name);

} // namespace covey::core
