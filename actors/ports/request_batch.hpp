// Many requests of one command, in bounded memory.

#pragma once

#include "covey/actors/ports/keyspace_host.hpp"

namespace covey {

/// Responses arrive in any order, and are dropped once they are consumed.
struct batch_handlers {
  /// Consumes a successful response; returns how many bytes of it are kept. May
  /// be empty.
  std::function<size_t(size_t index, client_answer&)> consume;
  /// The batch fails as soon as more is kept.
  size_t max_kept_bytes = SIZE_MAX;
  /// Exactly one of these is called, once no request is in flight.
  std::function<void()> on_success;
  reply_to on_error;
};

using request_source = std::function<client_op(size_t index)>;

/// Builds each request as it is sent, and sends none after the first failure.
void run_batch(keyspace_host& host, size_t size, request_source request,
               batch_handlers handlers);

} // namespace covey
