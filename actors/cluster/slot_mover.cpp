#include "covey/actors/cluster/slot_mover.hpp"

#include "covey/actors/cluster/damage_fetcher.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/rebalancing/former_slots.hpp"

namespace covey {

/// Passes messages to the parts, and proposes the steps of membership changes.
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
        propose_step();
        search_former_slots();
        remove_former_slots();
      },
    };
  }

private:
  static constexpr std::chrono::seconds keeper_timeout{10};
  /// Former slots that are being deleted at once, without client load.
  static constexpr size_t max_removals = 16;

  void adopt(view_ptr next) {
    fetcher_.adopt(std::move(next));
    joins_.adopt(cx_.view->epoch(), cx_.now_ms());
    is_growth_due_ = core::is_growth_due(cx_.view->epoch());
    former_.restart();
    // Assume that there are former slots until a search shows otherwise.
    if (auto& since = cx_.node->cluster.moves.left_over_since_ms; since == 0)
      since = cx_.node->date_us() / 1000;
  }

  /// A change that waits for a member would block all later ones.
  bool are_all_up() const {
    for (core::member_index m = 0; m < cx_.view->members(); ++m)
      if (m != cx_.me && core::holds_slots(cx_.view->at(m)) && !cx_.may_ask(m))
        return false;
    return true;
  }

  /// Starts waiting joins or the growth of a default replication, or finishes
  /// or postpones the active change.
  std::optional<core::epoch_change> due_step() {
    auto is_up = [this](core::member_index m) {
      return cx_.may_ask(m) && cx_.liveness->is_met(m);
    };
    auto batch = joins_.due(is_up, cx_.now_ms());
    const auto* change = cx_.view->change();
    if (!batch && is_growth_due_ && are_all_up())
      return core::grow_replication{};
    if (change == nullptr)
      return batch;
    const auto& x = cx_.node->cluster.moves;
    core::move_state own;
    own.adopted = *std::min_element(x.adopted.begin(), x.adopted.end());
    own.copied = x.copied;
    own.configured = x.configured;
    auto state_of = [&](core::member_index m) {
      return m == cx_.me ? own : cx_.liveness->moving(m);
    };
    if (core::may_end(*cx_.view, cx_.moves, state_of))
      return core::finish_change{change->member, change->since};
    if (core::has_to_make_way(*cx_.view, cx_.moves, state_of))
      return core::make_way{change->member, change->since};
    return std::nullopt;
  }

  void propose_step() {
    if (proposing_)
      return;
    auto step = core::votes(cx_.view->at(cx_.me)) ? due_step() : std::nullopt;
    if (!step) {
      propose_at_ms_ = 0;
      return;
    }
    // Voters take turns, because concurrent proposals would conflict and the
    // first voter may be cut off from the majority.
    if (propose_at_ms_ == 0) {
      propose_at_ms_ = cx_.now_ms();
      for (core::member_index m = 0; m < cx_.me; ++m)
        if (core::votes(cx_.view->at(m)) && cx_.may_ask(m))
          propose_at_ms_ += cx_.config.retry_ms;
    }
    if (cx_.now_ms() < propose_at_ms_)
      return;
    proposing_ = true;
    epoch_proposal what;
    what.change = std::move(*step);
    auto done = [this](const caf::error&) {
      proposing_ = false;
      propose_at_ms_ = cx_.now_ms() + 4 * cx_.config.retry_ms;
    };
    auto decided = [this, done](const epoch_outcome& outcome) {
      if (outcome.code != errc::none)
        cx_.node->log->info(
          "slot-mover: cannot advance the cluster change yet: {}",
          outcome.text);
      done({});
    };
    cx_.self->request(cx_.with.keeper, keeper_timeout, std::move(what))
      .then(decided, done);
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
  core::join_gatherer joins_{cx_.config.join_window_ms};
  bool is_growth_due_ = false;
  bool proposing_ = false;
  uint64_t propose_at_ms_ = 0;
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
