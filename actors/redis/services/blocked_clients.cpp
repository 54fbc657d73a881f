#include "covey/actors/redis/services/blocked_clients.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/services/blocking_commands.hpp"

namespace covey::redis {

namespace {

/// A key is in the command, an attempt and its result, the wait queues, and the
/// notes of the leader. These are the copies, and the nodes around them.
size_t waited_key_bytes(std::string_view key) {
  return 768 + 6 * key.size();
}

} // namespace

void blocked_clients::run(const redis_client& client,
                          const core::command_spec& spec,
                          std::vector<std::string> line, const key_group& keys,
                          bool may_wait, reply_to done) {
  size_t bytes = 0;
  for (auto key : spec.keys_in(line))
    bytes += waited_key_bytes(key);
  auto charge = host_.memory().charge();
  charge.resize(bytes);
  const auto& user = client.login.memory;
  core::answer_charge user_charge{user, bytes};
  if (!host_.memory().admits_wait(bytes, user.get())) {
    charge.resize(0);
    return done(out_of_memory());
  }
  auto id = client.id;
  auto scope = scope_of(host_, client);
  blocking_command command{id,
                           scope.keyspace,
                           keys,
                           &spec,
                           std::move(line),
                           scope.is_held,
                           scope.may_span};
  clients_.emplace(id, wait_memory{std::move(charge), std::move(user_charge)});
  host_.workers().call<core::reply>(
    port_workers::first,
    [command = std::move(command), may_wait](blocking_commands& first,
                                             reply_to respond) mutable {
      first.run(std::move(command), may_wait, std::move(respond));
    },
    [this, id, done = std::move(done)](core::reply x) {
      clients_.erase(id);
      done(std::move(x));
    });
}

void blocked_clients::unblock(uint64_t client, core::reply why) {
  if (contains(client))
    host_.workers().post(port_workers::first, [client, why = std::move(why)](
                                                blocking_commands& first) {
      first.unblock(client, why);
    });
}

} // namespace covey::redis
