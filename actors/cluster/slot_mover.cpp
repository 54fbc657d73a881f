#include "covey/actors/cluster/slot_mover.hpp"

#include "covey/actors/cluster/change_proposer.hpp"
#include "covey/actors/cluster/damage_fetcher.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/rebalancing/former_slots.hpp"

namespace covey {

/// Passes messages to the parts, and hands off former slots.
class slot_mover_state {
public:
  explicit slot_mover_state(mover_context cx) : cx_(std::move(cx)) {
    cx_.me = cx_.node->self;
    if (is_planted(cx_.config.planted, planted_bug::copy_from_any))
      cx_.defect = core::source_defect::copy_from_any;
    if (is_planted(cx_.config.planted, planted_bug::copy_from_one))
      cx_.defect = core::source_defect::copy_from_one;
    adopt(cx_.node->newest_view());
  }

  slot_mover_actor::behavior_type make_behavior() {
    return {
      [this](replica_answers& answers) {
        damage_.take(answers);
        fetcher_.take(answers);
      },
      [this](peer_up_atom, uint16_t member, const replica_actor& link) {
        fetcher_.connect(member, link);
      },
      [this](peer_down_atom, uint16_t member) {
        fetcher_.disconnect(member);
      },
      [this](liveness_atom, liveness_ptr& liveness) {
        // Slots that wait for a full replica are offered to another one.
        for (core::member_index m = 0; m < cx_.view->members(); ++m)
          if (liveness->disk_full(m) != cx_.liveness->disk_full(m))
            former_.forget_offers();
        fetcher_.see(std::move(liveness));
      },
      [this](view_atom, view_ptr& next) {
        adopt(std::move(next));
      },
      [this](const slots_compared& what) {
        if (what.gives)
          for (auto slot : what.slots)
            former_.handed_off({what.group, slot});
        fetcher_.take(what);
      },
      [this](tick_atom) {
        fetcher_.tick();
        damage_.tick();
        proposer_.tick();
        search_former_slots();
        remove_former_slots();
      },
    };
  }

private:
  /// Former slots that are being deleted at once, without client load.
  static constexpr size_t max_removals = 16;

  void adopt(view_ptr next) {
    fetcher_.adopt(std::move(next));
    proposer_.adopt();
    former_.restart();
    // Assume that there are former slots until a search shows otherwise.
    if (auto& since = cx_.node->cluster.moves.left_over_since_ms; since == 0)
      since = cx_.node->date_us() / 1000;
  }

  void search_former_slots() {
    const auto& shards = cx_.with.shards;
    if (!former_.begin_search(cx_.now_ms(), cx_.config.look_ms, shards.size()))
      return;
    auto found = [this](const held_slots& held) {
      if (!former_.found(held.slots))
        return;
      publish_former_slots();
      auto offers = former_.offer();
      for (const auto& [to, slots] : offers)
        cx_.node->log->info("slot-mover: transferring {} slots to {} because "
                            "this node no longer replicates them",
                            slots.size(), cx_.view->at(to.second).name);
      cx_.request_repair(offers, true);
    };
    for (const auto& shard : shards)
      cx_.self->request(shard, shard_timeout, held_slots_query{})
        .then(found, [this](const caf::error&) {
          former_.shard_failed();
        });
  }

  void remove_former_slots() {
    auto limit = fetcher_.is_busy() ? 1 : max_removals;
    while (auto next = former_.next_removal(limit)) {
      auto removed = [this, what = *next](bool is_empty) {
        if (former_.removed(what, is_empty))
          publish_former_slots();
      };
      cx_.self
        ->request(cx_.with.shards[core::shard_of(next->slot, cx_.node->shards)],
                  shard_timeout, slot_removal{next->group, next->slot})
        .then(removed, [this, what = *next](const caf::error&) {
          former_.removed(what, std::nullopt);
        });
    }
  }

  void publish_former_slots() const {
    cx_.node->statistics.moves.left_over = former_.size();
    if (former_.size() == 0)
      cx_.node->cluster.moves.left_over_since_ms = 0;
  }

  mover_context cx_;
  slot_fetcher fetcher_{cx_};
  damage_fetcher damage_{cx_, fetcher_};
  core::former_slots former_{cx_};
  change_proposer proposer_{cx_};
};

slot_mover_actor::behavior_type
slot_mover(loop_pointer<slot_mover_actor, slot_mover_holder> self,
           const slot_mover_config& config, const node_context_ptr& node,
           const slot_mover_collaborators& collaborators) {
  self->state.value = std::make_shared<slot_mover_state>(
    mover_context{{}, self, config, node, collaborators});
  return self->state.value->make_behavior();
}

} // namespace covey
