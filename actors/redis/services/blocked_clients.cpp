#include "covey/actors/redis/services/blocked_clients.hpp"

#include "covey/actors/redis/base/port_workers.hpp"
#include "covey/actors/redis/session/connection_state.hpp"

namespace covey::redis {

namespace {

/// A key is in the command, an attempt and its result, the wait queues, and the
/// notes of the leader. These are the copies, and the nodes around them.
size_t waited_key_bytes(std::string_view key) {
  return 768 + 6 * key.size();
}

} // namespace

void blocked_clients::run(redis_call& call, const key_group& keys) {
  size_t bytes = 0;
  for (auto key : call.spec->keys_in(call.arguments))
    bytes += waited_key_bytes(key);
  auto charge = host_.memory().charge();
  charge.resize(bytes);
  const auto& user = call.client.login.memory;
  core::answer_charge user_charge{user, bytes};
  if (!host_.memory().admits_wait(bytes, user.get())) {
    charge.resize(0);
    return call.done(out_of_memory());
  }
  auto id = call.client.id;
  auto may_wait
    = call.connection == nullptr || !call.connection->has_ended_input;
  blocking_command command{id,
                           scope_of(host_, call.client).keyspace,
                           keys,
                           call.spec,
                           std::move(call.arguments),
                           holds_requests(call.client)};
  clients_.emplace(id, wait_memory{std::move(charge), std::move(user_charge)});
  host_.workers().call<core::reply>(
    port_workers::first,
    [command = std::move(command), may_wait](redis_host& host,
                                             reply_to respond) mutable {
      host.blocked().commands.run(std::move(command), may_wait,
                                  std::move(respond));
    },
    [this, id, done = std::move(call.done)](core::reply x) {
      clients_.erase(id);
      done(std::move(x));
    });
}

void blocked_clients::unblock(uint64_t client, core::reply why) {
  if (contains(client))
    host_.workers().post(port_workers::first,
                         [client, why = std::move(why)](redis_host& host) {
                           host.blocked().commands.unblock(client, why);
                         });
}

} // namespace covey::redis
