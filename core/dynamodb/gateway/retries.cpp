#include "covey/core/dynamodb/gateway/retries.hpp"

#include "covey/core/dynamodb/gateway/table_calls.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::core::dynamodb {

namespace {

struct attempt_stamp {
  uint64_t exchange = 0;
  uint64_t number = 0;
  uint64_t tables = 0;
};

attempt_stamp decode_stamp(std::string_view bytes) {
  byte_reader in{bytes};
  return {in.u64(), in.varint(), in.varint()};
}

/// The key of the attempts that have met this result.
std::string attempts_key(const api_exchange& x, uint64_t position,
                         const attempt_stamp& stored, uint64_t tables) {
  auto id = x.request(position);
  std::string token;
  for (auto number : {id.high, id.low, stored.exchange, tables})
    byte_writer{token}.u64(number);
  return token_key(x.who().user, token);
}

} // namespace

std::string stamp_of(const api_exchange& x, uint64_t tables) {
  std::string result;
  byte_writer out{result};
  out.u64(x.own_request().high);
  out.varint(x.attempt_number());
  out.varint(tables);
  return result;
}

bool is_stamp_for(std::string_view stamp, uint64_t tables) {
  return stamp.empty() || decode_stamp(stamp).tables == tables;
}

void identify_call(api_exchange& x, uint64_t position, std::string_view stamp,
                   uint64_t tables, std::function<void(uint64_t)> done,
                   const error_handler& on_error) {
  auto stored = decode_stamp(stamp);
  if (stamp.empty()
      || (stored.exchange == x.own_request().high && stored.tables == tables))
    return done(0);
  auto call = begin_call(call_kind::record_attempt,
                         attempts_key(x, position, stored, tables));
  auto out = arguments_of(call);
  out.varint(stored.tables == tables ? stored.number : 0);
  out.varint(x.attempt_number());
  out.u64(x.own_request().high);
  auto on_failure = [&x, on_error](const request_failure& failure) {
    handle_failure(x, failure, on_error);
  };
  auto on_reply = [done = std::move(done), on_failure](byte_reader reply) {
    if (static_cast<attempt_verdict>(reply.u8()) != attempt_verdict::overtaken)
      return done(reply.u64());
    // No client waits for a late attempt. A new call will be retried.
    on_failure({errc::unavailable, false,
                "A later attempt with this amz-sdk-invocation-id has already "
                "arrived; retry, and give each call its own ID"});
  };
  // An exchange that begins again must not count its attempt twice.
  x.parts().data.run(
    {std::move(call)}, true, x.own_request(position),
    with_reply(x.guard(std::move(on_reply)), x.guard(std::move(on_failure))));
}

} // namespace covey::core::dynamodb
