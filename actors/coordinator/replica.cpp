#include "covey/actors/coordinator/replica.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/stale_operation.hpp"

#include <algorithm>

namespace covey {

errc replica_state::check(const replica_op& op, uint64_t now_us) const {
  if (view->id() < op.epoch)
    return errc::behind;
  const auto* ks = view->find_keyspace(op.keyspace);
  if (ks == nullptr)
    return errc::unknown_keyspace;
  if (op.slot >= core::slot_count)
    return errc::bad_message;
  if (op.deadline_us < now_us)
    return errc::deadline_expired;
  if (is_stale(op, *view, *ks))
    return errc::stale_epoch;
  if (!disk_allows(node->disk, op, config.planted))
    return errc::disk_lost;
  if (op.key.size() > config.max_key_bytes)
    return errc::key_too_large;
  if (const auto* scan = op.find<replica_scan>())
    return scan->last_slot >= op.slot && scan->last_slot < core::slot_count
             ? errc::none
             : errc::bad_message;
  if (op.key.empty())
    return errc::empty_key;
  if (core::slot_of(op.key, ks->hash_tags) != op.slot
      || core::shard_of(op.slot, node->shards) != config.shard)
    return errc::bad_message;
  return check_ownership(op, ks->at(op.slot));
}

void replica_state::take(replica_ops& ops) {
  auto now_us = node->wall_us();
  node->worker.counters.replica_operations += static_cast<uint64_t>(
    std::count_if(ops.ops.begin(), ops.ops.end(), [](const replica_op& op) {
      return !op.background;
    }));
  std::vector<replica_answer> refused;
  auto keep
    = std::remove_if(ops.ops.begin(), ops.ops.end(), [&](replica_op& op) {
        auto code = check(op, now_us);
        if (code == errc::none)
          return false;
        if (code == errc::behind) {
          ++node->worker.counters.waited_for_epoch;
          ++node->cluster.epochs_missed;
          auto bytes = op.key.size() + op.payload().size();
          if (early.admit(ops.from, op, bytes, now_us))
            return true;
        }
        if (code == errc::stale_epoch)
          ++node->worker.counters.stale_operations;
        refused.push_back(refusal(op.id, code));
        return true;
      });
  ops.ops.erase(keep, ops.ops.end());
  if (!refused.empty())
    self->send(ops.from, replica_answers{node->self, std::move(refused)});
  if (!ops.ops.empty())
    self->send(shard, std::move(ops));
}

void replica_state::adopt(view_ptr next) {
  view = std::move(next);
  node->cluster.moves.adopted[config.shard] = view->id().number;
  for (auto& x : early.leave()) {
    replica_ops ops;
    ops.from = x.from;
    ops.ops.push_back(std::move(x.op));
    take(ops);
  }
}

errc replica_state::check_ownership(const replica_op& op,
                                    const core::preference_list& list) const {
  if (const auto* missed = op.find<missed_write>()) {
    auto target = view->member_of(missed->hint_for);
    if (!target || *target == node->self || !list.is_home(*target))
      return errc::bad_message;
  }
  auto parked = op.is<local_write>() && op.as<local_write>().parked;
  if (list.is_home(node->self))
    return parked ? errc::not_owner : errc::none;
  // A fallback has only hints, each with a record of its own.
  auto is_fallback
    = std::find(list.begin() + list.homes, list.end(), node->self)
      != list.end();
  auto allowed
    = parked || (op.verb() == replica_verb::hint && !op.payload().empty());
  return is_fallback && allowed ? errc::none : errc::not_owner;
}

replica_actor::behavior_type
replica(loop_pointer<replica_actor, replica_state> self,
        const replica_config& config, const node_context_ptr& node,
        const storage_shard_actor& shard) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.shard = shard;
  st.adopt(node->newest_view());
  return {
    [&st](replica_ops& ops) {
      st.take(ops);
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
  };
}

} // namespace covey
