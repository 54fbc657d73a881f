// A node's configuration: the values, and how they come from the file, the
// environment and the command line.

#pragma once

#include "covey/core/base/build.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"
#include "covey/core/flow/memory_plan.hpp"
#include "covey/messages/ini/config_value.hpp"
#include "covey/messages/network/tls_options.hpp"
#include "covey/runtime/logging.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace covey::runtime {

using ini::foreign_value;
using ini::knob_value;
using ini::nearest;
using ini::text_list;
using ini::to_string;
using ini::trimmed;

/// DO NOT REORDER: settings.def lists the names in this order.
enum class durability_mode : uint8_t {
  /// Acknowledged writes are fsynced.
  fsync,
  /// They are written, and fsynced once a second.
  periodic,
};

// One struct per section: node_section, storage_section, and so on.
// NOLINTBEGIN(bugprone-macro-parentheses)
#define COVEY_SECTION(name, help) struct name##_section {
#define COVEY_SETTING(type, member, key, initial, accepted, help)              \
  type member = type{initial};
// clang-format off
#define COVEY_END_SECTION };
// clang-format on
#include "covey/runtime/config/settings.def"
// NOLINTEND(bugprone-macro-parentheses)

/// Time that shards get to save their state after requests have drained.
inline std::chrono::milliseconds saving_timeout(const limits_section& limits) {
  return limits.drain_timeout * 10;
}

inline const std::string& listen_host(const node_section& x) {
  return x.listen_address.empty() ? x.address : x.listen_address;
}

/// `port` is a redis, memcached or dynamodb section.
template <class Section>
const std::string& listen_host(const node_section& node, const Section& port) {
  return port.listen_address.empty() ? listen_host(node) : port.listen_address;
}

/// Of a node or redis section. 0 if the port is off.
template <class Section>
uint16_t announced_port(const Section& x) {
  return x.port != 0 && x.announce_port != 0 ? x.announce_port : x.port;
}

/// Where a node takes connections.
struct node_address {
  std::string host;
  uint16_t port = 0;
};

/// The validated settings (see settings.def) and the state derived from them.
struct node_config {
// One member per section: node, storage, and so on.
#define COVEY_SECTION(name, help) name##_section name;
#define COVEY_SETTING(...)
#define COVEY_END_SECTION
#include "covey/runtime/config/settings.def"

  /// Who is asked to take the node in; empty if only the members are listed.
  std::vector<node_address> join;
  /// Set if both cluster.members and cluster.join are: the founders and the
  /// keyspaces with which the cluster starts
  /// (core/cluster/gossip/founding.hpp).
  std::optional<core::epoch> founders;
  /// What the node starts from; passes core::validate. Of the configuration:
  /// generation 1, number 1; with `join`, this node without an id, alone and
  /// without keyspaces, until `settle` (runtime/startup/settling.hpp) has found
  /// more.
  core::epoch epoch;
  /// The configured first epoch with the other default for the keyspaces that a
  /// Redis port could serve and that name no policy: siblings instead of
  /// linearizable, or the reverse (runtime/startup/first_epoch.hpp).
  std::optional<core::epoch> other_first_epoch;
  /// Members that the configuration lists, once `epoch` is another: where they
  /// are counts, who they are does not.
  std::vector<core::member> listed;
  /// Keyspaces as configured, also once `epoch` is another.
  std::vector<core::keyspace> listed_keyspaces;
  /// The names of those in the file, the environment and the flags.
  std::set<std::string> written_settings;
  /// By name: "file", "environment", "flag", or "implied" by a preset, --certs
  /// or --join. The other settings are omitted.
  std::map<std::string, std::string> setting_sources;
  /// --join is given, and lists only other nodes.
  bool is_missing_from_join = false;
  /// This node in `epoch.members`.
  core::member_index self = 0;
  /// Hash of the epoch that the cluster began with, if `epoch` is another.
  std::optional<uint64_t> seed_hash;
  /// Of the epoch that the members listed make, as they are listed now.
  uint64_t configured_hash = 0;
  /// Not empty: why `epoch` must not be used if the store has no decided one.
  std::string harmful_edit;
  /// --restored: the data directory is a copy, and may lack recent writes.
  bool restored = false;
  /// --migrate: all nodes were stopped, so data from before cluster version
  /// 0.6.0 may be opened.
  bool migrate = false;
  /// No setting names `redis.cluster-port`, so the node does without the port
  /// if it is taken.
  bool is_cluster_port_implied = false;
  /// The cluster map of `redis.port` names the cluster ports.
  bool advertises_cluster_port = false;
  /// False if all settings come from flags, the environment and defaults.
  bool has_file = true;
  /// Doubts about the settings that do not stop the node, for its log.
  std::vector<std::string> warnings;
  /// The memory budgets and what they derive from
  /// (runtime/config/config_memory.hpp).
  core::memory_request memory_request;
  core::memory_plan memory;
};

/// This node as its own settings describe it, without an id.
core::member own_member(const node_section& node);

core::port_keyspaces configured_ports(const node_config& config);

/// Exactly one of the three is there.
struct parse_result {
  std::optional<node_config> config;
  /// --verify: only look at the store.
  bool verify = false;
  /// What --help, --version or --dump-config asked for: print it and exit 0.
  std::string text;
  /// One line for each problem: print them to stderr and exit 1.
  std::vector<std::string> errors;
};

/// Version of coveyd, as `--version` prints it.
inline constexpr const char* version = core::build_version;

/// Reads the command line, the environment, the file that they name and the
/// cgroup's limits. The data directory and the log file are for the caller to
/// try.
parse_result parse_node_config(int argc, const char* const* argv);

/// The same, without the program's name. `environment` has "NAME=VALUE"
/// entries, and `detected_mb` is the cgroup's memory limit, or 0. `machine_mb`
/// is the physical memory, or 0.
parse_result parse_node_config(const std::vector<std::string>& arguments,
                               const std::vector<std::string>& environment = {},
                               uint64_t detected_mb = 0,
                               uint64_t machine_mb = 0);

} // namespace covey::runtime
