#include "covey/actors/redis/session/script_lookup.hpp"

#include "covey/actors/redis/services/script_exchange.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

/// Of one command or MULTI block, and of one pipeline.
constexpr size_t max_wanted_scripts = 64;
constexpr size_t max_asked_scripts = 1'024;
constexpr size_t sha_digits = 40;
} // namespace

bool script_lookup::is_current(uint32_t catalog) {
  uint64_t received = owner_.activity().bytes_in;
  return functions_.is_current(catalog)
         || (received - owner_.input_bytes() <= read_.received_bytes
             && read_.generation == functions_.generation()
             && read_.catalogs.count(catalog) > 0);
}

void script_lookup::add_wanted(const redis_client& client,
                               const redis_request& request,
                               wanted_items& out) {
  const auto& [line, spec] = request;
  if (!spec->has(flag::by_hash | flag::about_scripts) || !request.is_valid())
    return;
  if (spec->has(flag::function)) {
    auto keyspaces = function_keyspaces(host_, client);
    for (auto x : keyspaces) {
      if (!is_current(x))
        break;
      if (functions_.find(x, line[1]) != nullptr)
        return;
    }
    return out.catalogs.insert(keyspaces.begin(), keyspaces.end());
  }
  auto is_call = spec->has(flag::by_hash);
  if (client.is_on_cluster_port
      || (!is_call && core::lower(line[1]) != "exists"))
    return;
  for (size_t i = is_call ? 1 : 2; i < (is_call ? 2 : line.size()); ++i)
    if (auto sha = core::lower(line[i]);
        sha.size() == sha_digits && known_.find(sha) == nullptr
        && out.scripts.size() < max_wanted_scripts
        && asked_.size() < max_asked_scripts && asked_.insert(sha).second)
      out.scripts.push_back(std::move(sha));
}

bool script_lookup::look_up(const connection_state& connection,
                            const redis_request& request) {
  if (pause_.is_on())
    return false;
  const auto& client = connection.client;
  // A catalog that was read before a change must be read again.
  if ((std::exchange(has_looked_, false)
       && (read_.catalogs.empty()
           || read_.generation == functions_.generation()))
      || !client.rights->may().is_known())
    return true;
  wanted_items wanted;
  if (request.spec->has(flag::runs_queue))
    for (const auto& x : connection.multi.requests())
      add_wanted(client, x, wanted);
  else if (!connection.multi.is_open())
    add_wanted(client, request, wanted);
  auto count = wanted.scripts.size() + wanted.catalogs.size();
  if (count == 0)
    return true;
  auto finish_one
    = [left = std::make_shared<size_t>(count), resume = pause_.begin()] {
        if (--*left == 0)
          resume();
      };
  for (const auto& sha : wanted.scripts)
    fetch_script(host_, known_, sha, finish_one);
  if (!wanted.catalogs.empty())
    read_
      = {wanted.catalogs, owner_.activity().bytes_in, functions_.generation()};
  for (auto keyspace : wanted.catalogs)
    functions_.read(keyspace, finish_one);
  has_looked_ = pause_.is_on();
  return !has_looked_;
}

} // namespace covey::redis
