#include "covey/actors/ports/keyspace_host.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/core/linearizable/failed_calls.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey {

keyspace_host::keyspace_host() : calls_(std::make_unique<call_slots>(*this)) {}

keyspace_host::~keyspace_host() = default;

core::reply keyspace_host::translate_error(core::reply x) const {
  auto failure = core::failure_of_call(x);
  return failure ? error_reply(*failure) : std::move(x);
}

core::value_state state_of(client_answer& a) {
  core::value_state result;
  if (a.is_plain) {
    result.value = a.reply.str();
    result.expires_at_ms = a.plain_expires_at_ms;
  }
  if (!a.values.empty())
    result.value = std::move(a.values.front());
  if (!a.expires_at_ms.empty())
    result.expires_at_ms = a.expires_at_ms.front();
  return result;
}

core::operation_events take_events(client_answer& a) {
  if (a.values.empty())
    return {};
  auto events = core::decode_events(std::exchange(a.values, {}).front());
  return events ? std::move(*events) : core::operation_events{};
}

} // namespace covey
