// Responses that wait to be sent to clients.

#pragma once

#include "covey/actors/coordinator/pending_request.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/node_context.hpp"

#include <string>
#include <utility>

namespace covey {

class response_queue {
public:
  void add(const client_asker_actor& to, uint64_t id, client_verb verb,
           client_answer&& response) {
    response.id = id;
    response.verb = verb;
    batches_.add(to, std::move(response));
  }
  /// A successful response to `r`, for the caller to fill in at once.
  client_answer& add(const pending_request& r) {
    auto& response = batches_.emplace(r.from);
    response.id = r.id;
    response.verb = r.verb;
    return response;
  }
  /// Fails `r` before its current plan has sent any operation.
  [[gnu::cold]] void reject(const pending_request& r, errc code,
                            std::string text = {}) {
    add(r.from, r.id, r.verb,
        error_response(code, std::move(text), r.maybe_written));
  }
  /// Calls `send(client, responses)` for each batch.
  template <class Send>
  void take_batches(Send send) {
    batches_.take_all(std::move(send));
  }

private:
  grouped<client_asker_actor, client_answer> batches_;
};

} // namespace covey
