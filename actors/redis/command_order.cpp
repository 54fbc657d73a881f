#include "covey/actors/redis/command_order.hpp"

#include "covey/actors/redis/leaderless_rules.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/update_pipeline.hpp"

namespace covey::redis {

namespace {

/// A replica may run these back to back, each up to its time limit.
constexpr size_t max_scripts_in_flight = 16;

} // namespace

bool command_order::is_ordered_by_leader(const redis_request& request) const {
  return runs_at_leader(*request.spec, request.arguments)
         && linearizable_keyspace(host_, connection_.client.database)
              != nullptr;
}

bool command_order::is_batched(const redis_request& request) const {
  return update_pipeline::accepts(request) && !is_ordered_by_leader(request)
         && !deletes_locally(host_, connection_.client, *request.spec,
                             request.arguments);
}

bool command_order::is_exclusive(const redis_request& request) const {
  const auto& spec = *request.spec;
  return spec.has(flag::exclusive | flag::blocking | flag::spans_workers)
         || (spec.keys.first != 0 && !runs_at_leader(spec, request.arguments)
             && linearizable_keyspace(host_, connection_.client.database)
                  != nullptr);
}

bool command_order::may_start(const redis_request& request,
                              const reply_queue& replies) const {
  if (alone_)
    return false;
  const auto& spec = *request.spec;
  if (connection_.multi.is_open() && !spec.has(flag::runs_queue))
    return true;
  if (is_exclusive(request))
    return replies.empty();
  if (spec.has(flag::publishes))
    return may_publish(replies);
  if (spec.has(flag::script) && scripts_ >= max_scripts_in_flight)
    return false;
  if (keys_.empty())
    return true;
  auto found = key_order::conflict::none;
  spec.for_each_key(request.arguments, [&](std::string_view key) {
    if (found == key_order::conflict::none)
      found = keys_.conflict_of(key, spec.writes);
  });
  return found == key_order::conflict::none
         || (found == key_order::conflict::batched && is_batched(request));
}

bool command_order::may_publish(const reply_queue& replies) const {
  // A subscriber must be able to read the writes that precede the message, and
  // a client gets each reply before its own next message.
  return replies.empty()
         || (first_publisher_ <= replies.first()
             && replies.bytes() < core::client_memory::small_bytes
             && !host_.pubsub().subscriptions().contains(
               connection_.client.id));
}

void command_order::begin(uint64_t number, const redis_request& request,
                          command_claim& claim) {
  const auto& spec = *request.spec;
  claim.is_script = spec.has(flag::script);
  scripts_ += claim.is_script ? 1 : 0;
  if (!spec.has(flag::publishes))
    first_publisher_ = number + 1;
  if (is_exclusive(request))
    alone_ = number;
  if (connection_.multi.is_open() || is_ordered_by_leader(request))
    return;
  claim.keys.writes = spec.writes;
  spec.for_each_key(request.arguments,
                    [&, batched = is_batched(request)](std::string_view key) {
                      keys_.add(claim.keys, key, batched);
                    });
}

void command_order::end(uint64_t number, const command_claim& claim) {
  scripts_ -= claim.is_script ? 1 : 0;
  keys_.release(claim.keys);
  if (alone_ == number)
    alone_.reset();
}

} // namespace covey::redis
