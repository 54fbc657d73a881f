// The client requests that a partition host is working on.

#pragma once

#include "covey/actors/linearizable/client_translation.hpp"
#include "covey/actors/linearizable/partition_node.hpp"
#include "covey/actors/linearizable/step_sender.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/core/linearizable/feed_waits.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/request_table.hpp"

#include <map>

namespace covey {

/// Turns the gateway's operations into routed requests, and completions into
/// responses. The gateway limits their number and size.
class partition_clients {
public:
  /// A retry whose first attempt is older than `max_retry_age_us` is not
  /// executed, because its request id may have been forgotten. Both
  /// references outlive this object.
  partition_clients(node_context_ptr node, uint64_t max_retry_age_us,
                    step_sender& steps, partition_node& partitions)
    : node_(std::move(node)), max_retry_age_us_(max_retry_age_us),
      steps_(steps), partitions_(partitions) {}

  /// `now_ms` is on the router's clock.
  void add(const client_asker_actor& from, client_op&& op,
           const core::cluster_view& view, uint64_t now_ms) {
    route(from, std::move(op), view, now_ms, 0);
  }
  /// Submits or fails the requests that wait for their keyspace to be founded,
  /// for a newer view, or for a split to end.
  void retry_waiting(const core::cluster_view& view, uint64_t now_ms);
  void complete(core::routed_completion&& x, const core::cluster_view& view,
                uint64_t now_ms);
  void wake_feed_waits(const core::partition_id& partition);
  void expire_feed_waits(uint64_t now_ms);

  grouped<client_asker_actor, client_answer> responses;
  /// Operations that a gateway with another view has sent here, by the worker
  /// that has their partition and by sender.
  std::map<uint32_t, grouped<client_asker_actor, client_op>> misdirected;

private:
  struct routed_op {
    client_op op;
    core::partition_id partition;
    uint64_t give_up_us = 0;
  };
  struct open_request {
    client_asker_actor from;
    uint64_t id = 0;
    client_verb verb = client_verb::get;
    result_form form = result_form::encoded;
    /// A majority of the keyspace's replicas.
    uint32_t needed = 0;
    /// Of a `leader_check`.
    uint64_t leadership = 0;
    /// Of an operation on a whole partition.
    uint32_t end_slot = 0;
    /// Set for a request that waits for this partition's change feed.
    std::optional<core::partition_id> awaited{};
    /// In a keyspace that allows splits, so that it can be routed again.
    std::unique_ptr<routed_op> routed{};
  };
  struct waiting_request {
    client_asker_actor from;
    client_op op;
    /// Not 0: a partition has answered `wrong_range`, and the request is routed
    /// again until this time.
    uint64_t give_up_us = 0;
  };
  /// Where and when `route` sends a request.
  struct destination {
    core::partition_id partition;
    /// Both are on the router's clock.
    uint64_t now_ms = 0;
    uint64_t deadline_ms = 0;
    uint64_t give_up_us = 0;
  };

  void route(const client_asker_actor& from, client_op&& op,
             const core::cluster_view& view, uint64_t now_ms,
             uint64_t give_up_us);
  void submit(uint64_t id, open_request& request, client_op&& op,
              const core::keyspace& ks, const destination& to);
  void begin_transaction(uint64_t id, client_op&& op, uint64_t deadline_ms);
  void route_again(uint64_t id, const core::cluster_view& view,
                   uint64_t now_ms);
  void refuse(const client_asker_actor& from, const client_op& op, errc code,
              const char* text, bool maybe_written = false);
  /// `id` is a packed ticket of `open_`, here and in the router.
  open_request& request_of(uint64_t id);
  /// Adds the fields that every response has.
  void address(const open_request& to, client_answer& x) const;
  void finish(uint64_t id, client_answer&& x);
  void finish_wait(uint64_t id, const core::feed_page& page);

  node_context_ptr node_;
  uint64_t max_retry_age_us_;
  step_sender& steps_;
  partition_node& partitions_;
  request_table<open_request> open_;
  std::vector<waiting_request> waiting_;
  core::feed_waits feed_waits_;
};

} // namespace covey
