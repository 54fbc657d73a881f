// Splits the response to a pipeline into the replies of its calls.

#pragma once

#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/actors/ports/pending_call.hpp"
#include "covey/core/base/bytes.hpp"

#include <optional>

namespace covey {

/// Each call gets its reply as a view of the response.
class call_replies {
public:
  /// `response` outlives this object, and is for `sent` calls. Only a leader
  /// may answer fewer.
  call_replies(const keyspace_host& host, client_answer& response, size_t sent,
               bool is_from_leader);

  size_t remaining() const {
    return count_ - next_;
  }
  /// Finishes the call with the next reply, or with the request's failure.
  void finish_next(pending_call& x);

private:
  void fail(pending_call& x, core::reply error) const;

  const keyspace_host& host_;
  client_answer& response_;
  core::byte_reader in_;
  /// Set if the response is one error for all calls.
  std::optional<core::reply> common_error_;
  size_t count_;
  size_t next_ = 0;
};

} // namespace covey
