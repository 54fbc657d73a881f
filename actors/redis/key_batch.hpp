// One request for each key of a multi-key command, in bounded memory.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"

namespace covey::redis {

/// Requests are built as they are sent, and responses are dropped once they are
/// consumed. They complete in any order.
struct key_batch {
  size_t size = 0;
  std::function<client_op(size_t index)> request;
  /// Consumes a successful response; returns how many bytes of it are kept.
  std::function<size_t(size_t index, client_answer&)> consume;
  /// The batch fails as soon as more is kept.
  size_t max_kept_bytes = SIZE_MAX;
  /// Exactly one of these is called, once no request is in flight.
  std::function<void()> on_success;
  reply_to on_error;
};

/// A batch that reads `keys` from the database of `call`, and reports errors to
/// its client.
key_batch read_batch(const redis_call& call, std::vector<std::string> keys);

/// Sends no further requests after the first failure.
void run_batch(redis_host& host, key_batch batch);

} // namespace covey::redis
