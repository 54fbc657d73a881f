// Ends an exchange when one of its calls fails.

#pragma once

#include "covey/core/dynamodb/gateway/calls.hpp"
#include "covey/core/dynamodb/gateway/exchange.hpp"

namespace covey::core::dynamodb {

inline failure_handler end_on_failure(api_exchange& x) {
  return x.guard([&x](const request_failure& failure) {
    x.fail(error_of(failure));
  });
}

/// Runs a call that needs no schema. `done` takes a `byte_reader`.
template <class Done>
void send_call(api_exchange& x, store_call call, bool writes, Done done) {
  send_call(x.parts().data, std::move(call), writes,
            with_reply(x.guard(std::move(done)), end_on_failure(x)));
}

} // namespace covey::core::dynamodb
