#include "covey/core/cluster/ring/port_keyspaces.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr std::string_view database_port_prefix = "redis:";

std::string port_of_database(size_t number) {
  return std::string{database_port_prefix} + std::to_string(number);
}

std::string add_command_for(const std::string& port, const std::string& name) {
  return "'covey keyspace add " + name + " --policy "
         + (port == "memcached"  ? "cache"
            : port == "dynamodb" ? "linearizable --ordered --splits auto"
                                 : "linearizable")
         + "'";
}

std::string keyspace_of_port(const port_keyspaces& served,
                             const std::string& port) {
  if (auto n = database_of_port(port))
    return *n < served.databases.size() ? served.databases[*n] : "";
  return port == "memcached" ? served.memcached : served.dynamodb;
}

} // namespace

std::optional<uint32_t> database_of_port(std::string_view port) {
  auto length = database_port_prefix.size();
  auto number = port.substr(0, length) == database_port_prefix
                  ? to_integer(port.substr(length))
                  : std::nullopt;
  if (!number || *number < 0 || *number > max_redis_database)
    return std::nullopt;
  return static_cast<uint32_t>(*number);
}

bool is_port_name(std::string_view port) {
  return port == "memcached" || port == "dynamodb" || database_of_port(port);
}

std::string why_unsuitable(const keyspace& ks, std::string_view port) {
  if (port == "memcached" && !ks.is_cache() && !ks.is_linearizable())
    return "keyspace " + ks.name
           + " must have the policy cache or linearizable to serve memcached";
  if (port != "memcached" && ks.is_client_sharded())
    return "keyspace " + ks.name + " must have the sharding cluster to serve "
           + std::string{port};
  if (port == "dynamodb" && (!ks.layout.is_ordered || ks.default_ttl_s != 0))
    return "keyspace " + ks.name
           + " must be ordered and have no default TTL to serve dynamodb";
  return {};
}

port_keyspaces served_keyspaces(const epoch& x, port_keyspaces configured) {
  auto& databases = configured.databases;
  for (const auto& ks : x.keyspaces) {
    if (ks.serves == "memcached" && !configured.memcached.empty())
      configured.memcached = ks.name;
    if (ks.serves == "dynamodb" && !configured.dynamodb.empty())
      configured.dynamodb = ks.name;
    if (auto n = database_of_port(ks.serves); n && !databases.empty()) {
      databases.resize(std::max<size_t>(databases.size(), *n + 1));
      databases[*n] = ks.name;
    }
  }
  databases.erase(std::find(databases.begin(), databases.end(), ""),
                  databases.end());
  return configured;
}

std::vector<port_problem> port_problems(const epoch& x,
                                        const port_keyspaces& configured) {
  std::vector<port_problem> result;
  auto check = [&](const std::string& port, const std::string& name) {
    if (name.empty())
      return;
    const auto* ks = x.find_keyspace(name);
    if (ks == nullptr || ks->removed || ks->closes_for_good)
      result.push_back({port,
                        port + " cannot serve without keyspace " + name
                          + "; create it with " + add_command_for(port, name),
                        true});
    else if (auto why = why_unsuitable(*ks, port); !why.empty())
      result.push_back({port, why + "; 'covey keyspace alter NAME --serves "
                                + port + "' gives the port another keyspace"});
  };
  auto served = served_keyspaces(x, configured);
  auto count = served.databases.size();
  for (size_t i = 0; i < count; ++i)
    check(port_of_database(i), served.databases[i]);
  check("memcached", served.memcached);
  check("dynamodb", served.dynamodb);
  for (const auto& ks : x.keyspaces)
    if (count != 0 && database_of_port(ks.serves) >= count)
      result.push_back({ks.serves, ks.serves
                                     + " cannot serve while no keyspace serves "
                                     + port_of_database(count)
                                     + "; number the databases without a gap"});
  return result;
}

bool is_standby_for(const epoch& x, const port_keyspaces& configured,
                    const std::string& name) {
  auto is_standby = [&x](const std::string& wanted) {
    const auto* ks = x.find_keyspace(wanted);
    return ks != nullptr && ks->standby != 0;
  };
  if (!name.empty())
    return is_standby(name);
  auto served = served_keyspaces(x, configured);
  served.databases.resize(1);
  if (!served.databases.front().empty() || !served.dynamodb.empty())
    return is_standby(served.databases.front()) || is_standby(served.dynamodb);
  return std::any_of(x.keyspaces.begin(), x.keyspaces.end(),
                     [](const auto& ks) {
                       return ks.standby != 0;
                     });
}

std::string shared_keyspace_warning(const port_keyspaces& served) {
  auto warning = [](const std::string& ports, const std::string& name) {
    return "the " + ports + " ports share keyspace " + name
           + ", so a flush on one port deletes the data of both; separate them "
             "with 'covey keyspace add NAME --serves PORT'";
  };
  const auto& all = served.databases;
  for (auto x = all.begin(); x != all.end(); ++x)
    if (auto first = std::find(all.begin(), x, *x); first != x)
      return warning(port_of_database(static_cast<size_t>(first - all.begin()))
                       + " and "
                       + port_of_database(static_cast<size_t>(x - all.begin())),
                     *x);
  for (const auto& name : all)
    if (name == served.memcached || name == served.dynamodb)
      return warning(name == served.memcached ? "Redis and Memcached"
                                              : "Redis and DynamoDB",
                     name);
  return !served.dynamodb.empty() && served.dynamodb == served.memcached
           ? warning("Memcached and DynamoDB", served.dynamodb)
           : std::string{};
}

port_verdict judge_ports(const epoch& from, const epoch& to,
                         const port_keyspaces& configured) {
  port_verdict result;
  auto known = port_problems(from, configured);
  auto before = served_keyspaces(from, configured);
  auto after = served_keyspaces(to, configured);
  auto has_same_names = before.databases == after.databases
                        && before.memcached == after.memcached
                        && before.dynamodb == after.dynamodb;
  for (auto& x : port_problems(to, configured)) {
    if (std::any_of(known.begin(), known.end(), [&x](const auto& old) {
          return old.port == x.port;
        }))
      continue;
    if (x.is_keyspace_missing && has_same_names)
      result.warnings.push_back(std::move(x.text));
    else if (result.refusal.empty())
      result.refusal = "the change would stop a port: " + x.text;
  }
  for (const auto& old : from.keyspaces)
    if (const auto* next = to.find_keyspace(old.name);
        next != nullptr && !old.serves.empty() && old.serves != next->serves)
      result.warnings.push_back(
        "keyspace " + old.name
        + (keyspace_of_port(after, old.serves) == old.name
             ? " still serves " + old.serves
                 + ", because the node's settings or preset name it"
             : " keeps its data, but no longer serves " + old.serves));
  for (const auto& ks : to.keyspaces) {
    auto name = ks.serves.empty() ? "" : keyspace_of_port(before, ks.serves);
    if (const auto* old = from.find_keyspace(name);
        old != nullptr && !old->removed && old->serves.empty()
        && name != ks.name)
      result.warnings.push_back("keyspace " + name
                                + " keeps its data, but no longer serves "
                                + ks.serves);
  }
  if (auto shared = shared_keyspace_warning(after);
      !shared.empty() && shared != shared_keyspace_warning(before))
    result.warnings.push_back(std::move(shared));
  return result;
}

} // namespace covey::core
