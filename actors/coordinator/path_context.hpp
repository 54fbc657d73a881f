// The services that the request paths of one coordinator share.

#pragma once

#include "covey/actors/coordinator/coordinator_config.hpp"
#include "covey/actors/coordinator/quorum_planner.hpp"
#include "covey/actors/coordinator/replica_router.hpp"
#include "covey/actors/coordinator/response_queue.hpp"

#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

namespace covey {

/// What the coordinator must do with a request after a path has worked on it.
/// A path never removes the request that it was called with.
enum class next_step : uint8_t {
  wait,
  /// Remove the request. Late responses are ignored.
  finish,
  /// Plan again when a replica connects, or is no longer expected to.
  await_replicas,
  /// Plan again when the epoch that a replica already knows arrives.
  await_epoch,
  /// Plan again now, under the newest view.
  replan,
  /// Pass the `early_put` to the forward path.
  forward,
  /// Pass the `early_put` to the write path, with this node as a fallback.
  execute_as_fallback,
};

struct path_context {
  path_context(node_context_ptr shared, coordinator_config settings,
               std::vector<replica_actor> shards)
    : node(std::move(shared)), config(std::move(settings)),
      now_us(node->wall_us()),
      router(node, std::move(shards), config.arrival_us),
      planner(router, node->me().data_centre, config.planted) {}
  path_context(const path_context&) = delete;
  path_context& operator=(const path_context&) = delete;

  /// Reads the clock for a new message.
  void read_clock() {
    now_us = node->wall_us();
    expired_ms_.reset();
  }
  /// What expires by this time has expired. Read at most once per message.
  uint64_t expired_ms() const {
    if (!expired_ms_)
      expired_ms_ = node->expired_us() / 1000;
    return *expired_ms_;
  }
  /// The member at `place` in the preference list of `r`.
  const core::member& member(const pending_request& r, uint8_t place) const {
    return router.view()->at(r.list[place]);
  }
  uint64_t elapsed_us(const pending_request& r) const {
    return now_us > r.started_us ? now_us - r.started_us : 0;
  }
  /// Whether a write that may have been applied can be executed again. Entries
  /// of a mergeable key carry no request id that would reveal the duplicate.
  bool may_repeat(const pending_request& r, const client_op& write) const;
  /// Queues an operation, and returns its body for the caller to fill in at
  /// once.
  template <class Body>
  Body& send(const pending_request& r, uint8_t place, op_purpose::type why) {
    auto& op = add_to_batch(router.batch_for(r.list[place], r.slot));
    r.address(op, place, why);
    // A new operation is a read.
    if constexpr (std::is_same_v<Body, replica_read>)
      return op.as<Body>();
    else
      return op.emplace<Body>();
  }
  void respond(const pending_request& r, client_answer&& response) {
    responses.add(r.from, r.id, r.verb, std::move(response));
  }
  /// An error that says which of the needed replicas are missing.
  client_answer quorum_error(const pending_request& r, errc code,
                             const core::requirement& need,
                             core::home_set responded) const {
    auto result = error_response(code, planner.explain(r, need, responded));
    result.answered = core::count(responded);
    result.needed = need.needed();
    return result;
  }

  const node_context_ptr node;
  const coordinator_config config;
  /// Read once per message.
  uint64_t now_us;
  replica_router router;
  quorum_planner planner;
  response_queue responses;
  /// Requests that the worker's counters do not include yet.
  uint64_t new_gets = 0;
  uint64_t new_puts = 0;

private:
  mutable std::optional<uint64_t> expired_ms_;
};

} // namespace covey
