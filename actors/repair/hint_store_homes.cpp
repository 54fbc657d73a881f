// The hint store: who is given a hint, now that slots move.

#include "covey/actors/repair/hint_store.hpp"

#include <algorithm>

namespace covey {

bool hint_store_state::leaves() const {
  return view->at(node->self).state == core::member_state::leaving;
}

bool hint_store_state::reachable(core::member_index m) const {
  return transfers_[m].link != nullptr
         && liveness->state_of(m) == core::health::up && !liveness->stalled(m);
}

bool hint_store_state::may_go_on(core::member_index m) const {
  const auto& x = transfers_[m];
  if (x.reading || x.open > 0 || node->disk.hints[m].rows == 0)
    return false;
  return reachable(m) ? now_ms() >= x.not_before_ms
                      : (x.looks > 0 || leaves()) && now_ms() >= x.look_at_ms;
}

/// What others than the target are given must not live on fewer disks than
/// before, and some of them had it already: a majority has to take it. A node
/// that leaves waits for nobody: whoever takes hints now has to take it.
hint_store_state::takers
hint_store_state::takers_of(core::member_index target,
                            const hint_row& hint) const {
  const auto* ks = view->find_keyspace(hint.keyspace);
  if (ks == nullptr || hint.slot >= core::slot_count)
    return reachable(target) ? takers{{target}, 1, false} : takers{};
  auto list = ks->at(hint.slot);
  auto leaving = leaves();
  auto takes = [&](core::member_index m) {
    return reachable(m)
           && !(leaving && now_ms() < transfers_[m].refuses_until_ms);
  };
  if (list.is_home(target) && takes(target))
    return {{target}, 1, false};
  if (list.is_home(target) && !leaving)
    return {};
  takers result;
  result.stray = true;
  uint32_t homes = 0;
  for (uint32_t i = 0; i < list.homes; ++i) {
    if ((list.after >> i & 1) == 0)
      continue;
    ++homes;
    if (list[i] == node->self || takes(list[i]))
      result.members.push_back(list[i]);
  }
  result.needed
    = leaving ? static_cast<uint32_t>(result.members.size()) : homes / 2 + 1;
  if (result.members.size() < result.needed)
    return {{}, 0, true};
  return result;
}

void hint_store_state::send(core::member_index to,
                            std::vector<replica_op> ops) {
  auto me = caf::actor_cast<replica_asker_actor>(self);
  if (to != node->self) {
    self->send(transfers_[to].link, replica_ops{me, std::move(ops)});
    return;
  }
  for (auto& op : ops) {
    const auto& shard = shards[core::shard_of(op.slot, node->shards)];
    replica_ops one{me, {}};
    one.ops.push_back(std::move(op));
    self->send(shard, std::move(one));
  }
}

/// Hints for others than the target are looked for until there are none.
void hint_store_state::plan_look(core::member_index m, uint64_t next_ms) {
  auto& x = transfers_[m];
  if (x.strays || x.failed) {
    x.look_at_ms = next_ms;
    return;
  }
  x.looks -= x.looks > 0 ? 1 : 0;
  x.look_at_ms = now_ms() + config.sweep_ms;
}

} // namespace covey
