#include "covey/actors/redis/leaderless_rules.hpp"

#include "covey/actors/redis/key_batch.hpp"
#include "covey/core/redis/merge_commands.hpp"
#include "covey/core/updates/update_level.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

const core::consistency& level_or(const redis_client& client,
                                  const core::consistency& keyspace_default) {
  return client.level.level == core::consistency_level::keyspace_default
           ? keyspace_default
           : client.level;
}

bool needs_merging(const core::command_spec& spec) {
  return spec.keys.first != 0 && (spec.writes || spec.name == "watch");
}

bool lacks_majority(const redis_host& host, const core::preference_list& list) {
  auto up = std::count_if(list.begin(), list.begin() + list.homes,
                          [&host](core::member_index m) {
                            return host.is_up(m);
                          });
  return 2 * static_cast<size_t>(up) <= list.homes;
}

} // namespace

bool is_mergeable(const core::command_spec& spec,
                  const std::vector<std::string>& arguments) {
  // The named commands consist of puts and deletes. COPY checks its
  // destination itself.
  return !needs_merging(spec) || core::can_merge(arguments)
         || spec.name == "copy" || spec.name == "mset"
         || spec.name == "covey.put" || spec.name == "covey.del";
}

std::optional<core::reply> merge_refusal(const redis_host& host,
                                         size_t database,
                                         const redis_request& request) {
  const auto& spec = *request.spec;
  if (!needs_merging(spec))
    return std::nullopt;
  const auto* ks = host.view().find_keyspace(host.databases()[database]);
  if (ks == nullptr || !ks->is_mergeable() || spec.needs_linearizable()
      || is_mergeable(spec, request.arguments) || request.keys().empty())
    return std::nullopt;
  return core::reply::error(core::cannot_merge_text(spec.name));
}

bool uses_local_level(const redis_client& client, const core::keyspace& ks) {
  return core::is_local(level_or(client, ks.default_read))
         || core::is_local(level_or(client, ks.default_write));
}

bool deletes_locally(const redis_host& host, const redis_client& client,
                     const core::command_spec& spec,
                     const std::vector<std::string>& arguments) {
  if (!spec.writes || !spec.has(flag::per_key))
    return false;
  const auto* ks = host.view().find_keyspace(host.databases()[client.database]);
  if (ks == nullptr || ks->is_mergeable() || ks->is_linearizable()
      || !core::is_local(level_or(client, ks->default_write)))
    return false;
  return std::any_of(
    arguments.begin() + 1, arguments.end(), [&](const std::string& key) {
      return lacks_majority(host, ks->at(core::slot_of(key, ks->hash_tags)));
    });
}

void delete_locally(redis_call& call) {
  auto keys = std::make_shared<std::vector<std::string>>(
    call.arguments.begin() + 1, call.arguments.end());
  std::sort(keys->begin(), keys->end());
  keys->erase(std::unique(keys->begin(), keys->end()), keys->end());
  auto existing = std::make_shared<int64_t>(0);
  key_batch deletes;
  deletes.size = keys->size();
  deletes.request = [keys, operations = call.operations()](size_t i) {
    return operations.remove((*keys)[i]);
  };
  deletes.consume = [](size_t, client_answer&) {
    return size_t{0};
  };
  deletes.on_success = [existing, done = call.done] {
    done(core::reply::integer(*existing));
  };
  deletes.on_error = call.done;
  // The keyspace's default for reads may need the other data centres.
  auto reader = call.client;
  const auto& name = call.host.databases()[reader.database];
  reader.level
    = level_or(reader, call.host.view().find_keyspace(name)->default_write);
  auto reads = read_batch({call.host, reader, {}, call.done}, *keys);
  reads.consume = [existing](size_t, client_answer& a) {
    *existing += a.values.empty() ? 0 : 1;
    return size_t{0};
  };
  reads.on_success = [&host = call.host, deletes = std::move(deletes)] {
    run_batch(host, deletes);
  };
  run_batch(call.host, std::move(reads));
}

} // namespace covey::redis
