#include "covey/core/redis/client_rights.hpp"

#include "covey/core/redis/arguments.hpp"

#include <utility>

namespace covey::core {

namespace {

permissions permissions_on(const port_policy& policy,
                           const redis_identity& who) {
  const auto* file = policy.active_file();
  if (file == nullptr)
    return {*policy.cluster, who.cluster};
  if (file->contains(who.in_file))
    return permissions::unrestricted();
  // The file requires a password, whatever the certificate.
  return {*policy.cluster,
          {{transport_identity::kind::anonymous, {}}, who.cluster.login}};
}

size_t copy_destination(const std::vector<std::string>& line, size_t count,
                        size_t selected) {
  auto result = selected;
  for (size_t i = 3; i + 1 < line.size(); ++i)
    if (lower(line[i]) == "db")
      result = database_or(line[++i], count, selected);
  return result;
}

} // namespace

size_t database_or(std::string_view number, size_t count, size_t otherwise) {
  auto index = static_cast<size_t>(to_integer(number).value_or(-1));
  return index < count ? index : otherwise;
}

client_rights::client_rights(port_policy policy, redis_identity who)
  : policy_(std::move(policy)), who_(std::move(who)),
    may_(permissions_on(policy_, who_)) {
  if (!who_.cluster.login.user.empty())
    user_ = who_.cluster.login.user;
  else if (policy_.cluster->enforced && may_.is_known())
    user_ = who_.cluster.transport.name;
  else if (!who_.in_file.name.empty())
    user_ = who_.in_file.name;
  for (const auto& keyspace : *policy_.databases) {
    auto& best = by_database_.emplace_back(keyspace_right::none);
    for (auto right :
         {keyspace_right::read, keyspace_right::write, keyspace_right::admin})
      if (may_.has(right, keyspace))
        best = right;
  }
}

std::string client_rights::describe() const {
  auto shown = who_.cluster;
  if (policy_.active_file() != nullptr && !who_.in_file.name.empty())
    shown.login.user = who_.in_file.name;
  return shown.describe();
}

std::optional<std::string>
client_rights::refusal(const command_rule* rule,
                       const std::vector<std::string>& line,
                       size_t database) const {
  auto need = rule != nullptr ? rule->need : command_need::cluster_admin;
  if (may_.is_unrestricted() || need == command_need::nothing)
    return std::nullopt;
  if (!may_.is_known())
    return "NOAUTH Authentication required.";
  auto missing = lacks(need, line, database);
  if (!missing)
    return std::nullopt;
  if (rule == nullptr)
    return "NOPERM unknown or unsupported subcommand of '" + lower(line.front())
           + "'";
  return "NOPERM this user has no permissions to run the '" + rule->name()
         + "' command: " + explain(*missing);
}

uint32_t client_rights::met_needs(size_t database) const {
  static const std::vector<std::string> within_database(3);
  uint32_t result = 0;
  for (uint32_t i = 0; i <= static_cast<uint32_t>(command_need::cluster_admin);
       ++i)
    if (!lacks(static_cast<command_need>(i), within_database, database))
      result |= 1U << i;
  return result;
}

std::optional<client_rights::missing_right>
client_rights::lacks(command_need need, const std::vector<std::string>& line,
                     size_t database) const {
  auto count = by_database_.size();
  switch (need) {
    case command_need::nothing:
    case command_need::login:
      return std::nullopt;
    case command_need::read:
      return lacks(keyspace_right::read, database);
    case command_need::write:
      return lacks(keyspace_right::write, database);
    case command_need::keyspace_admin:
      return lacks(keyspace_right::admin, database);
    case command_need::copy:
      if (auto missing = lacks(keyspace_right::read, database))
        return missing;
      return lacks(keyspace_right::write,
                   copy_destination(line, count, database));
    case command_need::move:
      if (auto missing = lacks(keyspace_right::write, database))
        return missing;
      return lacks(keyspace_right::write,
                   database_or(line.at(2), count, database));
    case command_need::admin_of_all:
      for (size_t i = 0; i < count; ++i)
        if (auto missing = lacks(keyspace_right::admin, i))
          return missing;
      return std::nullopt;
    case command_need::monitor:
      return lacks(cluster_role::monitor);
    default:
      return lacks(cluster_role::admin);
  }
}

std::optional<client_rights::missing_right>
client_rights::lacks(keyspace_right right, size_t database) const {
  if (has(right, database))
    return std::nullopt;
  return database_right{right, database};
}

std::optional<client_rights::missing_right>
client_rights::lacks(cluster_role role) const {
  if (may_.has(role))
    return std::nullopt;
  return role;
}

std::string client_rights::explain(const missing_right& x) const {
  if (const auto* role = std::get_if<cluster_role>(&x))
    return core::refusal(who_.cluster, may_, *role);
  auto [right, database] = std::get<database_right>(x);
  if (database >= by_database_.size())
    return "the database no longer exists";
  return core::refusal(who_.cluster, may_, right,
                       (*policy_.databases)[database]);
}

} // namespace covey::core
