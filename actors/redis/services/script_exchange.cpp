
#include "covey/actors/redis/services/script_exchange.hpp"

#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/messages/network/digest.hpp"

namespace covey::redis {

namespace {

using core::reply;

/// A connection's commands in flight must not fill the queues of the bus.
constexpr size_t max_spread_script_bytes = 64 << 10;

void end_function_leases(redis_host& host, std::function<void()> done) {
  host.workers().sum(
    [](function_cache& functions) {
      functions.end_leases();
      return 0;
    },
    [done = std::move(done)](int64_t) {
      done();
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

void run_script_query(redis_host& host, known_scripts& known,
                      const std::vector<std::string>& line, reply_to done) {
  if (line[1] == "functions")
    return end_function_leases(host, [done = std::move(done)] {
      done(reply::ok());
    });
  if (line[1] == "flush")
    known.clear();
  if (line[1] == "load" && line.size() == 4)
    known.load(line[2], network::sha1(line[3]), line[3]);
  const auto* found = line[1] == "get" ? known.find(line.back()) : nullptr;
  done(found != nullptr ? reply::array({reply::bulk(*found->source)})
                        : reply{});
}

} // namespace covey::redis
