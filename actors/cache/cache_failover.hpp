// Proposes the epochs that move cache slots away from a member, and back.

#pragma once

#include "covey/actors/cache/cache_access.hpp"
#include "covey/core/cache/owner_watch.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace covey {

/// A node has one, in the cache host of its first worker.
class cache_failover {
public:
  cache_failover(cache_host_actor::pointer self, node_context_ptr node,
                 std::shared_ptr<node_cache> cache, epoch_keeper_actor keeper);

  void heard_from(core::member_index m) {
    watch_.heard_from(m);
  }
  /// `done` is called once the others serve this node's slots, or if they
  /// cannot take them.
  void hand_over(std::function<void()> done) {
    is_stopping_ = true;
    on_handed_over_ = std::move(done);
  }
  void tick(const cache_view& view, uint64_t now_us);

private:
  void propose(core::suspend_cache_owners change);
  bool has_handed_over(const core::epoch& current, uint64_t now_us);
  void end_handover();

  cache_host_actor::pointer self_;
  node_context_ptr node_;
  std::shared_ptr<node_cache> cache_;
  epoch_keeper_actor keeper_;
  core::owner_watch watch_;
  uint64_t next_check_us_ = 0;
  /// UINT64_MAX during a proposal.
  uint64_t next_proposal_us_ = 0;
  bool is_stopping_ = false;
  std::function<void()> on_handed_over_;
  /// When all members were seen to have the epoch of the handover.
  uint64_t announced_us_ = 0;
};

} // namespace covey
