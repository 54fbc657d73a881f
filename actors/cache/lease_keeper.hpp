// Renews this node's lease on its epoch, and confirms the leases of others.

#pragma once

#include "covey/actors/cache/node_cache.hpp"
#include "covey/core/cache/epoch_lease.hpp"
#include "covey/messages/local.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace covey {

/// The response to a request to confirm `x`. It is a refusal if this node has
/// stored or voted for a later epoch. Either way, its `stamp` is the number of
/// an epoch that all workers use, or 0.
replica_answer confirmation(const node_context& node, const core::epoch_id& x);

/// Whether this node is connected to enough voters to get a lease.
bool can_get_lease(const node_context& node, const core::epoch& current);
/// Likewise to commit an epoch.
bool can_fail_over(const node_context& node, const core::epoch& current);

/// A node has one, in the cache host of its first worker.
class lease_keeper {
public:
  lease_keeper(node_context_ptr node, std::shared_ptr<node_cache> cache)
    : node_(std::move(node)), cache_(std::move(cache)) {}

  /// The request to send to all other voters, if it is time for one.
  std::optional<replica_op> next_request(const core::epoch& current,
                                         bool is_urgent);
  /// Whether `id` is that of such a request, and not a packed `ticket`.
  static bool is_request(uint64_t id);
  void receive(const core::epoch& current, core::member_index from,
               const replica_answer& response);

private:
  void confirm(const core::epoch& current, core::member_index voter,
               uint64_t asked_us);

  node_context_ptr node_;
  std::shared_ptr<node_cache> cache_;
  core::epoch_lease lease_;
};

} // namespace covey
