#include "covey/actors/redis/services/function_cache.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/core/redis/linearizable/catalog_commands.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

constexpr uint64_t unused_functions_us = 600'000'000;

} // namespace

uint64_t function_lease_us(const redis_host& host) {
  // It must outlast a read, but some clients give a change only 250 ms.
  return host.view().spans_data_centres() ? 1'000'000 : 100'000;
}

void function_cache::call_store(uint32_t keyspace,
                                std::vector<std::string> line, reply_to done) {
  const auto& spec = *commands_.find(line.front());
  // Held, because the clients of all ports share the reads of a catalog.
  keyspace_client store{host_, {keyspace, {}, true}};
  auto keys = store.group_keys();
  keys.add(core::function_catalog_key);
  line.emplace(line.begin() + 1, core::function_catalog_key);
  store.call({commands_.procedure_for(spec), std::move(line),
              spec.writes ? call_access::updates_alone : call_access::reads,
              keys},
             std::move(done));
}

std::vector<uint32_t> function_keyspaces(const redis_host& host,
                                         const redis_client& client) {
  std::vector<uint32_t> result;
  auto selected = scope_of(host, client).keyspace;
  auto first = host.keyspace_id_of(0);
  if (has_leaders(host, selected))
    result.push_back(selected);
  if (!result.empty() && first != selected && has_leaders(host, first)
      && client.rights->has(core::keyspace_right::read, 0))
    result.push_back(first);
  return result;
}

bool function_cache::is_current(uint32_t keyspace) {
  auto& x = entries_[keyspace];
  auto now_us = host_.now_us();
  if (now_us >= x.lease_end_us)
    return false;
  if (now_us + function_lease_us(host_) / 2 >= x.lease_end_us && !x.is_reading)
    start_read(keyspace);
  return x.lease_end_us != 0;
}

void function_cache::read(uint32_t keyspace, std::function<void()> done) {
  auto& x = entries_[keyspace];
  x.waiting.push_back(std::move(done));
  if (!x.is_reading)
    start_read(keyspace);
}

void function_cache::start_read(uint32_t keyspace) {
  auto& x = entries_[keyspace];
  x.is_reading = true;
  x.read_us = host_.now_us();
  call_store(
    keyspace, {std::string{core::function_store::read_command}, x.version},
    [this, keyspace, &x, generation = generation_,
     served = std::exchange(x.waiting, {})](const core::reply& result) {
      adopt(x, result);
      x.lease_end_us = !x.error.is_error() && generation == generation_
                         ? x.read_us + function_lease_us(host_)
                         : 0;
      for (const auto& done : served)
        done();
      x.is_reading = false;
      if (!x.waiting.empty())
        start_read(keyspace);
    });
}

void function_cache::adopt(entry& x, const core::reply& result) {
  x.error = result.is_error() ? result : core::reply{};
  if (result.what != core::reply::kind::bulk)
    return;
  x.version = core::function_store::version_of(result.text);
  x.index = std::make_shared<function_index>(result.text);
}

const function_index::callable* function_cache::find(uint32_t keyspace,
                                                     std::string_view name) {
  return entries_[keyspace].index->find(name);
}

bool function_cache::has_old_calls() {
  old_calls_.erase(std::remove_if(old_calls_.begin(), old_calls_.end(),
                                  [](const auto& x) {
                                    return x.expired();
                                  }),
                   old_calls_.end());
  return !old_calls_.empty();
}

void function_cache::tick() {
  for (const auto& f : std::exchange(after_tick_, {}))
    f();
}

void function_cache::end_leases() {
  ++generation_;
  old_calls_.emplace_back(std::exchange(calls_, std::make_shared<char>()));
  for (auto& [keyspace, x] : entries_)
    x.lease_end_us = 0;
}

void function_cache::forget_unused() {
  for (auto i = entries_.begin(); i != entries_.end();)
    if (!i->second.is_reading
        && host_.now_us() > i->second.read_us + unused_functions_us)
      i = entries_.erase(i);
    else
      ++i;
}

} // namespace covey::redis
