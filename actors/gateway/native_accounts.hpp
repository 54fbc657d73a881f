// Adds the requests of the native port to the accounts for `covey top`.

#pragma once

#include "covey/actors/gateway/client_sessions.hpp"

#include <memory>

namespace covey {

/// What the accounts need from the start of a request.
struct native_request {
  /// Null if the request is not counted.
  caller_ptr by;
  user_number user{};
  /// A literal.
  const char* command = "";
  /// Empty for a refused request.
  std::optional<uint32_t> keyspace;
  core::key_bytes key;
  /// Of a transaction, instead of `key`.
  std::shared_ptr<core::accessed_keys> keys;
};

/// Of one worker's gateway.
class native_accounts {
public:
  explicit native_accounts(node_context_ptr node)
    : node_(std::move(node)), meter_(node_->meter()) {}

  /// `is_admitted`: the request will run, in the keyspace of `op`.
  void begin(const client_op& op, const caf::strong_actor_ptr& sender,
             bool is_admitted, native_request& out);
  /// `session` is null if the client has none.
  void end(const native_request& x, const client_session* session,
           const core::request_cost& cost);

private:
  node_context_ptr node_;
  request_meter& meter_;
  /// The sender of the last request. A batch has many requests of one sender.
  caller_ptr caller_;
  user_number user_{};
  uint64_t transactions_ = 0;
};

} // namespace covey
