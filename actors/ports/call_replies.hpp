// Splits the response to a pipeline into the replies of its calls.

#pragma once

#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/actors/ports/pending_call.hpp"
#include "covey/core/base/bytes.hpp"

#include <vector>

namespace covey {

/// Strings, statuses, integers and nil are read in place. If the response has
/// any other reply, all are decoded first.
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
  void decode(size_t sent, size_t min_replies);

  const keyspace_host& host_;
  client_answer& response_;
  core::byte_reader in_;
  /// Empty if the replies are read in place.
  std::vector<core::reply> decoded_;
  size_t count_ = 0;
  size_t next_ = 0;
};

} // namespace covey
