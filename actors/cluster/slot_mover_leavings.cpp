// The slot mover's care for slots that this node is no home of any more: they
// are given to a home of now, and then deleted.

#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/ring/slot.hpp"
namespace covey {

namespace {

/// Slots that are deleted from in one tick, some records each.
constexpr size_t max_removals = 16;

} // namespace

void slot_mover_state::look_for_leavings() {
  if (asked_shards_ > 0
      || (looked_ms_ != 0 && now_ms() < looked_ms_ + config.look_ms))
    return;
  looked_ms_ = now_ms();
  asked_shards_ = with.shards.size();
  held_.clear();
  auto answered = [this, epoch = view->id()](const held_slots& found) {
    --asked_shards_;
    if (epoch == view->id())
      take_held(found);
    else
      looked_ms_ = 0;
  };
  for (const auto& shard : with.shards)
    self->request(shard, shard_timeout, held_slots_query{})
      .then(answered, [this](const caf::error&) {
        --asked_shards_;
        looked_ms_ = 0;
      });
}

void slot_mover_state::take_held(const held_slots& found) {
  std::map<uint32_t, const core::slot_group*> groups;
  for (const auto& ks : view->keyspaces())
    groups[ks.group] = ks.slots.get();
  for (const auto& [group, slot] : found.slots) {
    auto i = groups.find(group);
    if (i != groups.end() && !i->second->now->at(slot).is_home(node->self))
      held_.insert({group, slot});
  }
  if (asked_shards_ > 0 || looked_ms_ == 0)
    return;
  leavings_ = std::exchange(held_, {});
  tell_left_over();
  give();
}

void slot_mover_state::tell_left_over() const {
  node->statistics.moves.left_over = leavings_.size();
  if (leavings_.empty())
    node->cluster.moves.left_over_since_ms = 0;
}

/// To one home of each slot: from there it goes its ordinary way.
void slot_mover_state::give() {
  std::map<std::pair<uint32_t, core::member_index>, std::vector<uint16_t>>
    wishes;
  for (const auto& x : leavings_) {
    if (given_.count(x) != 0)
      continue;
    for (const auto& ks : view->keyspaces()) {
      if (ks.group != x.group)
        continue;
      auto list = ks.at(x.slot);
      // A full replica will do only if it lacks nothing.
      std::optional<core::member_index> taker;
      for (uint32_t i = 0; i < list.homes; ++i)
        if (core::contains(list.after, i) && may_ask(list[i])
            && (!taker || liveness->disk_full(*taker)))
          taker = list[i];
      if (taker) {
        wishes[{x.group, *taker}].push_back(x.slot);
        given_.insert(x);
      }
      break;
    }
  }
  for (auto& [at, slots] : wishes) {
    node->log->info("slot-mover: transferring {} slots to {} because this node "
                    "no longer replicates them",
                    slots.size(), view->at(at.second).name);
    self->send(with.repairs, caf::actor_cast<comparison_asker_actor>(self),
               comparison_wish{at.second, at.first, std::move(slots), true});
  }
}

void slot_mover_state::remove_some() {
  auto most = busy_ ? 1 : max_removals;
  for (; removing_ < most && !removals_.empty(); ++removing_) {
    auto what = removals_.front();
    removals_.pop_front();
    self
      ->request(with.shards[core::shard_of(what.slot, node->shards)],
                shard_timeout, slot_removal{what.group, what.slot})
      .then(
        [this, what](bool all) {
          --removing_;
          if (leavings_.count(what) == 0)
            return;
          if (!all) {
            removals_.push_back(what);
            return;
          }
          leavings_.erase(what);
          given_.erase(what);
          tell_left_over();
        },
        // Found again, and given again.
        [this, what](const caf::error&) {
          --removing_;
          given_.erase(what);
        });
  }
}

} // namespace covey
