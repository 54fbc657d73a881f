#include "covey/actors/redis/services/client_tracking.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

namespace {

using core::reply;

/// With more keys waiting for a reply, the client empties its whole cache.
constexpr size_t max_stale_keys = 20'000;

} // namespace

client_tracking::client_tracking(redis_host& host, client_directory& links,
                                 tracking_redirects& redirects)
  : host_(host), links_(links), redirects_(redirects),
    table_(host.shared().tracking_table_bytes) {}

client_tracking::tracker* client_tracking::find(uint64_t client) {
  auto i = clients_.find(client);
  return i != clients_.end() ? &i->second : nullptr;
}

bool client_tracking::start(uint64_t client, tracking_options options) {
  // The client may have gone while its command waited.
  if (links_.find(client) == nullptr)
    return true;
  auto [i, is_new] = clients_.try_emplace(client);
  host_.shared().tracking_clients += is_new ? 1 : 0;
  auto& state = i->second;
  options.prefixes.merge(state.options.prefixes);
  state.options = std::move(options);
  redirects_.add(client, state.options.redirect);
  for (const auto& prefix : state.options.prefixes)
    if (!table_.add_prefix(client, prefix)) {
      stop(client);
      return false;
    }
  return true;
}

void client_tracking::stop(uint64_t client) {
  auto stopped = clients_.extract(client);
  if (!stopped)
    return;
  --host_.shared().tracking_clients;
  redirects_.remove(client);
  for (const auto& prefix : stopped.mapped().options.prefixes)
    table_.remove_prefix(client, prefix);
}

void client_tracking::note_command(const redis_client& client,
                                   const redis_request& request,
                                   const std::vector<redis_request>& queued,
                                   uint64_t number) {
  auto* state = find(client.id);
  if (state == nullptr)
    return;
  if (request.spec->has(flag::runs_queue)) {
    auto database = client.database;
    for (const auto& x : queued) {
      note_keys(client, x, database, number);
      database = database_after(host_, x, database);
    }
  } else {
    note_keys(client, request, client.database, number);
  }
  if (!request.spec->has(flag::keeps_caching))
    state->has_exception = false;
}

void client_tracking::note_keys(const redis_client& client,
                                const redis_request& request, size_t database,
                                uint64_t number) {
  const auto& spec = *request.spec;
  auto& state = clients_.at(client.id);
  const auto& options = state.options;
  auto may_cache = options.opts_in ? state.has_exception : !state.has_exception;
  auto reads = may_cache && (!spec.writes || spec.has(flag::script))
               && !spec.has(flag::watches);
  auto blocks = may_block(spec, request.arguments);
  auto is_reported = has_leaders(host_, host_.keyspace_id_of(database));
  std::set<uint64_t> affected;
  // The client must not read its old value after the reply to its write.
  if (spec.writes)
    spec.for_each_key(request.arguments, [&](std::string_view key) {
      if (table_.remove_key(client.id, key)) {
        mark_stale(client.id, key);
        affected.insert(client.id);
      }
    });
  spec.for_each_key(request.arguments, [&](std::string_view key) {
    if (!reads || (blocks && options.is_broadcast))
      return;
    if (blocks) {
      auto& pending = state.blocking_reads;
      if (pending.empty() || pending.back().awaited_end != number + 1)
        pending.push_back({number + 1, {}});
      pending.back().keys.emplace_back(key);
      return;
    }
    state.has_keys = true;
    state.reads_end = number + 1;
    if (!is_reported) {
      mark_stale(client.id, key);
      affected.insert(client.id);
    } else if (!options.is_broadcast) {
      track(client.id, key, affected);
    }
  });
  for (auto id : affected)
    release(id);
}

void client_tracking::track(uint64_t client, std::string_view key,
                            std::set<uint64_t>& affected) {
  for (const auto& evicted : table_.add_key(client, key))
    for (auto id : evicted.clients) {
      mark_stale(id, evicted.key);
      affected.insert(id);
    }
}

void client_tracking::mark_stale(uint64_t client,
                                 std::optional<std::string_view> key) {
  auto* state = find(client);
  if (state == nullptr)
    return;
  auto& waiting = state->waiting;
  if (state->waiting_keys >= max_stale_keys)
    key.reset();
  // Entries for one read are merged, so their number is bounded by the reads.
  if (waiting.empty() || waiting.back().awaited_end != state->reads_end)
    waiting.push_back({state->reads_end, {}});
  else if (waiting.back().keys.empty() || waiting.back().keys.back() == key)
    return;
  auto& keys = waiting.back().keys;
  if (key) {
    keys.emplace_back(*key);
    ++state->waiting_keys;
  } else {
    state->waiting_keys -= std::exchange(keys, {}).size();
  }
}

void client_tracking::release(uint64_t client) {
  auto* state = find(client);
  while (state != nullptr && !state->blocking_reads.empty()
         && links_.at(client).has_answered(
           state->blocking_reads.front().awaited_end)) {
    for (const auto& key : state->blocking_reads.front().keys)
      mark_stale(client, key);
    state->blocking_reads.pop_front();
  }
  while (
    state != nullptr && !state->waiting.empty()
    && links_.at(client).has_answered(state->waiting.front().awaited_end)) {
    auto next = std::move(state->waiting.front().keys);
    state->waiting.pop_front();
    state->waiting_keys -= next.size();
    auto keys = next.empty() ? reply{} : reply::array();
    for (auto& key : next)
      keys.items.push_back(reply::bulk(std::move(key)));
    redirects_.send(client, std::move(keys));
  }
}

void client_tracking::invalidate(uint32_t keyspace,
                                 const std::vector<core::key_change>& changes) {
  if (clients_.empty())
    return;
  const auto* ks = host_.view().find_keyspace(keyspace);
  auto name = ks != nullptr ? std::string_view{ks->name} : core::all_keyspaces;
  std::set<uint64_t> affected;
  for (const auto& x : changes) {
    if (x.what == core::key_change::action::unknown) {
      for (auto& [id, state] : clients_)
        if (std::exchange(state.has_keys, false)
            || state.options.is_broadcast) {
          mark_stale(id, std::nullopt);
          affected.insert(id);
        }
      continue;
    }
    for (auto id : table_.take_clients(x.key)) {
      const auto* state = find(id);
      if (state == nullptr)
        continue;
      // An invalidation must not reveal the keys of other users.
      if (links_.at(id).client().rights->may().has(core::keyspace_right::read,
                                                   name)) {
        mark_stale(id, x.key);
        affected.insert(id);
      } else if (!state->options.is_broadcast) {
        track(id, x.key, affected);
      }
    }
  }
  for (auto id : affected)
    release(id);
}

} // namespace covey::redis
