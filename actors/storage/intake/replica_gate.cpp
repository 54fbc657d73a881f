#include "covey/actors/storage/intake/replica_gate.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/stale_operation.hpp"

#include <algorithm>
#include <utility>

namespace covey {

replica_gate::replica_gate(const shard_context& context) : context_(context) {
  publish_epoch();
}

void replica_gate::admit(replica_ops& ops, answer_groups& ready) {
  if (ops.skips_gate)
    return;
  auto now_us = context_.node->wall_us();
  uint64_t for_clients = 0;
  auto kept = ops.ops.begin();
  for (auto& op : ops.ops) {
    for_clients += op.background ? 0 : 1;
    if (auto code = check(op, now_us); code != errc::none) {
      hold_or_reject(ops.from, op, code, ready);
      continue;
    }
    if (&*kept != &op)
      *kept = std::move(op);
    ++kept;
  }
  ops.ops.erase(kept, ops.ops.end());
  context_.node->worker.counters.replica_operations += for_clients;
}

void replica_gate::hold_or_reject(const replica_asker_actor& from,
                                  replica_op& op, errc code,
                                  answer_groups& ready) {
  const auto& node = context_.node;
  if (code == errc::behind) {
    ++node->worker.counters.waited_for_epoch;
    ++node->cluster.epochs_missed;
    if (early_.admit(from, op, data_bytes(op), node->wall_us()))
      return;
  }
  if (code == errc::stale_epoch)
    ++node->worker.counters.stale_operations;
  ready.add(from, refusal(op.id, code));
}

std::vector<replica_ops> replica_gate::view_changed() {
  publish_epoch();
  std::vector<replica_ops> result;
  for (auto& held : early_.leave()) {
    if (result.empty() || result.back().from != held.from)
      result.push_back({held.from, {}});
    result.back().ops.push_back(std::move(held.op));
  }
  return result;
}

void replica_gate::publish_epoch() const {
  context_.node->cluster.moves.adopted[context_.config.shard]
    = context_.view->id().number;
}

[[gnu::flatten]] errc replica_gate::check(const replica_op& op,
                                          uint64_t now_us) const {
  const auto& [config, node, view] = context_;
  if (view->id() < op.epoch)
    return errc::behind;
  const auto* ks = view->find_keyspace(op.keyspace);
  if (ks == nullptr)
    return errc::unknown_keyspace;
  if (op.slot >= core::slot_count)
    return errc::bad_message;
  if (op.deadline_us < now_us
      && !is_planted(config.planted, planted_bug::ignore_deadline))
    return errc::deadline_expired;
  if (is_stale(op, *view, *ks))
    return errc::stale_epoch;
  if (node->disk.doubt.is_raised()
      && !disk_allows(node->disk, op, config.planted))
    return errc::disk_lost;
  // A repair may start directly after the longest key.
  if (op.key.size() > config.max_key_bytes
      && !(op.is<replica_scan>() && op.as<replica_scan>().for_repair))
    return errc::key_too_large;
  if (const auto* scan = op.find<replica_scan>())
    return scan->last_slot >= op.slot && scan->last_slot < core::slot_count
             ? errc::none
             : errc::bad_message;
  if (op.key.empty())
    return errc::empty_key;
  if (!config.checks_placement)
    return errc::none;
  if (core::slot_of(op.key, ks->hash_tags) != op.slot
      || core::shard_of(op.slot, node->shards) != config.shard)
    return errc::bad_message;
  return check_ownership(op, ks->at(op.slot));
}

errc replica_gate::check_ownership(const replica_op& op,
                                   const core::preference_list& list) const {
  auto self = context_.node->self;
  if (const auto* missed = op.find<missed_write>()) {
    auto target = context_.view->member_of(missed->hint_for);
    if (!target || *target == self || !list.is_home(*target))
      return errc::bad_message;
  }
  auto parked = op.is<local_write>() && op.as<local_write>().parked;
  if (list.is_home(self))
    return parked ? errc::not_owner : errc::none;
  // A fallback has only hints, each with a record of its own.
  auto is_fallback
    = std::find(list.begin() + list.homes, list.end(), self) != list.end();
  auto allowed
    = parked || (op.verb() == replica_verb::hint && !op.payload().empty());
  return is_fallback && allowed ? errc::none : errc::not_owner;
}

} // namespace covey
