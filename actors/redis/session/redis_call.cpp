#include "covey/actors/redis/session/redis_call.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"

namespace covey::redis {

void disconnect(redis_call& call) {
  if (call.connection == nullptr)
    return call.done(
      error_of({errc::unavailable, false,
                "this node cannot reach a majority; use another node"}));
  call.connection->closing = true;
  call.done(no_reply());
}

void read(redis_call call, std::string_view key, value_function* run) {
  auto keyspace = call.keyspace();
  keyspace.read(key, [&host = call.host, spec = call.spec, run,
                      arguments = std::move(call.arguments),
                      done = std::move(call.done)](client_answer& a) {
    auto state = state_of(a);
    done(a.code != errc::none
           ? error_of(a.failure())
           : run(*spec, {arguments, state, host.local_context()}));
  });
}

} // namespace covey::redis
