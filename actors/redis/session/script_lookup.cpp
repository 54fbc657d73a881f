#include "covey/actors/redis/session/script_lookup.hpp"

#include "covey/actors/redis/base/port_workers.hpp"
#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/actors/redis/services/known_scripts.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// Of one command or MULTI block, and of one pipeline.
constexpr size_t max_wanted_scripts = 64;
constexpr size_t max_asked_scripts = 1'024;
constexpr size_t sha_digits = 40;
/// A connection's commands in flight must not fill the queues of the bus.
constexpr size_t max_spread_script_bytes = 64 << 10;

void end_function_leases(redis_host& host, std::function<void()> done) {
  host.workers().sum(
    [](redis_host& worker) {
      worker.scripts().functions.end_leases();
      return 0;
    },
    [done = std::move(done)](int64_t) {
      done();
    });
}

void fetch_script(redis_host& host, const std::string& sha,
                  std::function<void()> done) {
  find_at_peers(host, {"script", "get", sha},
                [&host, sha, done = std::move(done)](const reply& x) {
                  if (!x.items.empty() && network::sha1(x.items[0].text) == sha)
                    host.scripts().remember(sha, x.items[0].text);
                  done();
                });
}

} // namespace

bool script_lookup::is_current(uint32_t catalog) {
  auto& cache = host_.scripts().functions;
  uint64_t received = owner_.activity().bytes_in;
  return cache.is_current(catalog)
         || (received - owner_.input_bytes() <= read_.received_bytes
             && read_.generation == cache.generation()
             && read_.catalogs.count(catalog) > 0);
}

void script_lookup::add_wanted(const redis_client& client,
                               const redis_request& request,
                               wanted_items& out) {
  const auto& [line, spec] = request;
  if (!spec->has(flag::by_hash | flag::about_scripts) || !request.is_valid())
    return;
  if (spec->has(flag::function)) {
    auto& cache = host_.scripts().functions;
    auto keyspaces = function_keyspaces(host_, client);
    for (auto x : keyspaces) {
      if (!is_current(x))
        break;
      if (cache.find(x, line[1]) != nullptr)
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
        sha.size() == sha_digits && host_.scripts().find(sha) == nullptr
        && out.scripts.size() < max_wanted_scripts
        && asked_.size() < max_asked_scripts && asked_.insert(sha).second)
      out.scripts.push_back(std::move(sha));
}

bool script_lookup::look_up(const connection_state& connection,
                            const redis_request& request) {
  if (pause_.is_on())
    return false;
  const auto& client = connection.client;
  if (std::exchange(has_looked_, false) || !client.rights->may().is_known())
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
    fetch_script(host_, sha, finish_one);
  if (!wanted.catalogs.empty())
    read_ = {wanted.catalogs, owner_.activity().bytes_in,
             host_.scripts().functions.generation()};
  for (auto keyspace : wanted.catalogs)
    host_.scripts().functions.read(keyspace, finish_one);
  has_looked_ = pause_.is_on();
  return !has_looked_;
}

void announce_functions(redis_host& host, std::function<void()> done) {
  end_function_leases(host, [&host, done = std::move(done)] {
    tell_peers(host, {"script", "functions"}, function_lease_us(host) * 11 / 10,
               done);
  });
}

void load_script_at_peers(redis_host& host, const std::string& user,
                          const std::string& source,
                          std::function<void()> done) {
  if (source.size() > max_spread_script_bytes)
    return done();
  tell_peers(host, {"script", "load", user, source}, 0, std::move(done));
}

void flush_scripts_of_peers(redis_host& host, std::function<void()> done) {
  tell_peers(host, {"script", "flush"}, 0, std::move(done));
}

void run_script_query(redis_host& host, const std::vector<std::string>& line,
                      reply_to done) {
  if (line[1] == "functions")
    return end_function_leases(host, [done = std::move(done)] {
      done(reply::ok());
    });
  if (line[1] == "flush")
    host.scripts().clear();
  if (line[1] == "load" && line.size() == 4)
    host.scripts().load(line[2], network::sha1(line[3]), line[3]);
  const auto* known
    = line[1] == "get" ? host.scripts().find(line.back()) : nullptr;
  done(known != nullptr ? reply::array({reply::bulk(*known->source)})
                        : reply{});
}

} // namespace covey::redis
