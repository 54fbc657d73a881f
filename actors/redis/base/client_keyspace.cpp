#include "covey/actors/redis/base/client_keyspace.hpp"

#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

keyspace_scope scope_of(const redis_host& host, const redis_client& client) {
  keyspace_scope result{host.keyspace_id_of(client.database), client.level,
                        holds_requests(client), !client.is_on_cluster_port};
  // A command ends in the keyspaces for which its rights were checked, even if
  // a database has got another keyspace since.
  if (client.rights && &client.rights->databases() != &host.databases()) {
    const auto& names = client.rights->databases();
    result.keyspace = client.database < names.size()
                        ? core::keyspace_id(names[client.database])
                        : 0;
  }
  // There, ONE would let commands such as MOVE read a stale value.
  if (result.level.level != core::consistency_level::keyspace_default
      && has_leaders(host, result.keyspace))
    result.level = {};
  return result;
}

keyspace_client keyspace_of(redis_host& host, size_t database, bool is_held) {
  return {host, {host.keyspace_id_of(database), {}, is_held}};
}

std::optional<call_access>
access_of(const redis_host& host, const keyspace_client& keyspace,
          const core::command_spec& spec,
          const std::vector<std::string>& arguments) {
  auto count = arguments.size();
  if (!spec.is_value_command() || (spec.has(flag::per_key) && count > 2)) {
    if (!runs_at_leader(spec, arguments) || !keyspace.is_linearizable())
      return std::nullopt;
    return spec.writes ? call_access::updates_alone : call_access::reads;
  }
  if (!spec.writes)
    return spec.has(flag::plain_get) ? call_access::gets : call_access::reads;
  if (count == 3 && spec.has(flag::plain_set))
    return call_access::sets;
  if (spec.is_blind_write(arguments))
    return call_access::overwrites;
  if (spec.has(flag::per_key)
      && allows_only_plain_writes(host, keyspace.scope(), arguments[1]))
    return std::nullopt;
  return spec.has(flag::no_batch) ? call_access::updates_alone
                                  : call_access::updates;
}

uint32_t staleness_limit_ms(const redis_host& host,
                            const redis_client& client) {
  if (!client.accepts_stale_reads)
    return 0;
  const auto* ks = host.view().find_keyspace(scope_of(host, client).keyspace);
  return ks != nullptr ? core::staleness_limit_ms(host.view(), *ks) : 0;
}

size_t database_after(const redis_host& host, const redis_request& request,
                      size_t database) {
  return request.spec->has(flag::selects) ? core::database_or(
           request.arguments[1], host.databases().size(), database)
                                          : database;
}

} // namespace covey::redis
