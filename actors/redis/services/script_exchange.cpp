#include "covey/actors/redis/services/script_exchange.hpp"

#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/messages/network/digest.hpp"

namespace covey::redis {

namespace {

using core::reply;

/// A connection's commands in flight must not fill the queues of the bus.
constexpr size_t max_spread_script_bytes = 64 << 10;

/// Replies with an item if a worker of this node has old calls of functions.
void find_old_calls(redis_host& host, bool ends_leases, reply_to done) {
  host.workers().sum(
    [ends_leases](function_cache& functions) {
      if (ends_leases)
        functions.end_leases();
      return functions.has_old_calls() ? 1 : 0;
    },
    [done = std::move(done)](int64_t workers) {
      done(workers > 0 ? reply::array({reply::integer(workers)}) : reply::ok());
    });
}

void await_old_calls(redis_host& host, function_cache& functions,
                     const std::function<void()>& done) {
  auto repeat = [&host, &functions, done] {
    await_old_calls(host, functions, done);
  };
  find_old_calls(host, false,
                 [&host, &functions, repeat, done](const reply& own) {
                   if (!own.items.empty())
                     return functions.after_tick(repeat);
                   find_at_peers(host, {"script", "calls"},
                                 [&functions, repeat, done](const reply& x) {
                                   if (x.items.empty())
                                     done();
                                   else
                                     functions.after_tick(repeat);
                                 });
                 });
}

} // namespace

void fetch_script(redis_host& host, known_scripts& known,
                  const std::string& sha, std::function<void()> done) {
  find_at_peers(host, {"script", "get", sha},
                [&known, sha, done = std::move(done)](const reply& x) {
                  if (!x.items.empty() && network::sha1(x.items[0].text) == sha)
                    known.remember(sha, x.items[0].text);
                  done();
                });
}

void announce_functions(redis_host& host, function_cache& functions,
                        std::function<void()> done) {
  find_old_calls(
    host, true, [&host, &functions, done = std::move(done)](const reply& own) {
      tell_peers(host, {"script", "functions"},
                 function_lease_us(host) * 11 / 10,
                 [&host, &functions, done,
                  has_old_calls = !own.items.empty()](bool peer_has_some) {
                   if (has_old_calls || peer_has_some)
                     await_old_calls(host, functions, done);
                   else
                     done();
                 });
    });
}

void load_script_at_peers(redis_host& host, const std::string& user,
                          const std::string& source,
                          std::function<void()> done) {
  if (source.size() > max_spread_script_bytes)
    return done();
  tell_peers(host, {"script", "load", user, source}, 0,
             [done = std::move(done)](bool) {
               done();
             });
}

void flush_scripts_of_peers(redis_host& host, std::function<void()> done) {
  tell_peers(host, {"script", "flush"}, 0, [done = std::move(done)](bool) {
    done();
  });
}

void run_script_query(redis_host& host, known_scripts& known,
                      const std::vector<std::string>& line, reply_to done) {
  if (line[1] == "functions" || line[1] == "calls")
    return find_old_calls(host, line[1] == "functions", std::move(done));
  if (line[1] == "flush")
    known.clear();
  if (line[1] == "load" && line.size() == 4)
    known.load(line[2], network::sha1(line[3]), line[3]);
  const auto* found = line[1] == "get" ? known.find(line.back()) : nullptr;
  done(found != nullptr ? reply::array({reply::bulk(*found->source)})
                        : reply{});
}

} // namespace covey::redis
