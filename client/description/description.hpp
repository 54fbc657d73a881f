// The description of a cluster, and its text (docs/reference/description.md).

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/ini/config_file.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace covey::client {

struct described_option {
  /// As `keyspace_option::value_in` spells it.
  std::string value;
  int line = 0;
};

struct described_keyspace {
  int line = 0;
  /// By key. Options that are not listed keep their values.
  std::map<std::string, described_option> options;
};

struct described_user {
  int line = 0;
  /// Without passwords and access keys.
  core::user rights;
  /// These two say which secrets stay. If they are not set, all do.
  std::optional<bool> has_password;
  std::optional<std::vector<std::string>> access_key_ids;
  described_option password_file;
  described_option access_key_file;
  /// The previous secrets, which stay valid while these files exist.
  described_option old_password_file;
  described_option old_access_key_file;
  /// Serial numbers. A description only adds to the cluster's list.
  std::vector<std::string> revoked_certificates;
};

struct cluster_description {
  std::map<std::string, described_keyspace> keyspaces;
  std::map<std::string, described_user> users;
  /// By full name. An empty value removes the setting from the cluster.
  std::map<std::string, described_option> settings;
  /// Of access control. If it is not set, the state stays.
  std::optional<bool> is_enforced;
  int access_line = 0;
};

/// What is wrong with a description.
struct description_errors {
  std::vector<std::string> lines;

  /// `line` is 0 if the error concerns the whole file.
  void add(int line, const std::string& text) {
    lines.push_back(line == 0 ? text
                              : "line " + std::to_string(line) + ": " + text);
  }
  bool empty() const {
    return lines.empty();
  }
};

cluster_description read_description(const ini::file_content& file,
                                     description_errors& errors);

/// Has no secrets. `users` is the reply to LIST, or null to omit the users.
std::string description_text(const wire::StatusReply& status,
                             const wire::UserReply* users);

} // namespace covey::client
