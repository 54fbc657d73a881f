// Responses that wait to be sent to clients, and their statistics.

#pragma once

#include "covey/actors/coordinator/pending_request.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/latency_publisher.hpp"
#include "covey/actors/node/node_context.hpp"

#include <string>
#include <utility>

namespace covey {

inline client_answer error_response(errc code, std::string text = {},
                                    bool maybe_written = false) {
  client_answer result;
  result.code = code;
  result.text = std::move(text);
  result.maybe_written = maybe_written;
  return result;
}

class response_queue {
public:
  /// `least_copied_per_s`: as in coordinator_config.
  response_queue(node_context_ptr node, uint64_t least_copied_per_s)
    : node_(std::move(node)), latency_(least_copied_per_s) {}

  void add(const client_asker_actor& to, uint64_t id, client_verb verb,
           client_answer&& response) {
    response.id = id;
    response.verb = verb;
    batches_.add(to, std::move(response));
  }
  /// Responds to `r` and records its latency.
  void complete(const pending_request& r, client_answer&& response,
                uint64_t now_us) {
    // The duration of a scan depends on its size, not on the load.
    if (r.verb != client_verb::scan && r.started_us != 0
        && r.started_us <= now_us)
      latency_.add(now_us - r.started_us);
    add(r.from, r.id, r.verb, std::move(response));
  }
  /// Fails `r` before its current plan has sent any operation.
  void reject(const pending_request& r, errc code, std::string text = {}) {
    add(r.from, r.id, r.verb,
        error_response(code, std::move(text), r.maybe_written));
  }
  /// Publishes the latency, by which rebalancing is throttled.
  void tick(uint64_t now_us) {
    latency_.tick(now_us, node_->worker.counters, node_->cluster.moves);
  }
  /// Calls `send(client, responses)` for each batch.
  template <class Send>
  void take_batches(Send send) {
    batches_.take_all(std::move(send));
  }

private:
  node_context_ptr node_;
  latency_publisher latency_;
  grouped<client_asker_actor, client_answer> batches_;
};

} // namespace covey
