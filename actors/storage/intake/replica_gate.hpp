// The checks that an operation must pass before a shard executes it.

#pragma once

#include "covey/actors/node/waiting_room.hpp"
#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <cstdint>
#include <vector>

namespace covey {

/// Rejects operations that are late, stale or meant for another replica, and
/// holds those of an epoch that this node does not know yet.
class replica_gate {
public:
  explicit replica_gate(const shard_context& context);

  /// Leaves in `ops` the operations that may run, and adds errors to `ready`.
  void admit(replica_ops& ops, answer_groups& ready);
  /// Call when the context has a new view. Returns the operations that were
  /// held, in order; they must pass `admit` again.
  std::vector<replica_ops> view_changed();

private:
  /// errc::none if this node may execute `op` now; errc::behind if it has to
  /// know the epoch of `op` first.
  errc check(const replica_op& op, uint64_t now_us) const;
  errc check_ownership(const replica_op& op,
                       const core::preference_list& list) const;
  void hold_or_reject(const replica_asker_actor& from, replica_op& op,
                      errc code, answer_groups& ready);
  void publish_epoch() const;

  const shard_context& context_;
  waiting_room<replica_asker_actor, replica_op> early_;
};

} // namespace covey
