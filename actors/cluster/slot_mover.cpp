// The slot mover: epochs, time, and the end of changes.

#include "covey/actors/cluster/slot_mover.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Of a proposal to start or end a change.
constexpr auto keeper_timeout = std::chrono::seconds(10);

} // namespace

uint64_t slot_mover_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void slot_mover_state::adopt(view_ptr next) {
  auto before = std::exchange(view, std::move(next));
  links_.resize(std::max(links_.size(), view->members()));
  for (auto m : view->renewed()) {
    down(m);
    lost_.erase(m);
    slowed_.erase(m);
  }
  joins_.adopt(view->epoch(), now_ms());
  auto moves = core::moves_of(*view);
  auto same_gone = moves.gone == moves_.gone;
  auto same_handovers = moves.handovers == moves_.handovers;
  moves_ = std::move(moves);
  const auto* now = view->change();
  const auto* old = before ? before->change() : nullptr;
  auto goes_on = now != nullptr && old != nullptr && now->since == old->since
                 && view->epoch().lost == before->epoch().lost && same_handovers
                 && (same_gone || now->kind != core::change_kind::replication);
  if (!goes_on) {
    start();
  } else {
    // Wishes end with the epoch that they were made in.
    std::vector<comparison> open;
    for (const auto& x : comparisons_)
      open.push_back(x.first);
    compare(open);
  }
  leavings_.clear();
  given_.clear();
  removals_.clear();
  looked_ms_ = 0;
  // Until it was looked.
  if (node->cluster.moves.left_over_since_ms == 0)
    node->cluster.moves.left_over_since_ms = node->date_us() / 1000;
}

void slot_mover_state::up(core::member_index m, const replica_actor& link) {
  links_.at(m) = link;
  lost_.erase(m);
  if (copier_)
    copier_->look_again();
}

void slot_mover_state::down(core::member_index m) {
  links_.at(m) = replica_actor{};
  if (copier_)
    copier_->lost(m, now_ms());
}

bool slot_mover_state::may_ask(core::member_index m) const {
  return links_[m] != nullptr && liveness->state_of(m) == core::health::up;
}

core::move_state slot_mover_state::told_by(core::member_index m) const {
  if (m != node->self)
    return liveness->moving(m);
  const auto& x = node->cluster.moves;
  core::move_state own;
  own.adopted = *std::min_element(x.adopted.begin(), x.adopted.end());
  own.copied = x.copied;
  own.configured = x.configured;
  return own;
}

std::optional<core::epoch_change> slot_mover_state::due_step() {
  auto batch = joins_.due(
    [this](core::member_index m) {
      return may_ask(m) && liveness->is_met(m);
    },
    now_ms());
  if (view->change() == nullptr)
    return batch;
  auto told = [this](core::member_index m) {
    return told_by(m);
  };
  if (core::may_end(*view, moves_, told))
    return core::finish_change{change().member, change().since};
  if (core::has_to_make_way(*view, moves_, told))
    return core::make_way{change().member, change().since};
  return std::nullopt;
}

void slot_mover_state::propose_step() {
  if (proposing_)
    return;
  auto step = core::votes(view->at(node->self)) ? due_step() : std::nullopt;
  if (!step) {
    propose_at_ms_ = 0;
    return;
  }
  // One after the other, since two would only get in each other's way: the
  // first may be cut off from a majority.
  if (propose_at_ms_ == 0) {
    propose_at_ms_ = now_ms();
    for (core::member_index m = 0; m < node->self; ++m)
      if (core::votes(view->at(m)) && may_ask(m))
        propose_at_ms_ += config.retry_ms;
  }
  if (now_ms() < propose_at_ms_)
    return;
  proposing_ = true;
  epoch_proposal what;
  what.change = std::move(*step);
  auto done = [this] {
    proposing_ = false;
    propose_at_ms_ = now_ms() + 4 * config.retry_ms;
  };
  self->request(with.keeper, keeper_timeout, std::move(what))
    .then(
      [this, done](const epoch_outcome& outcome) {
        if (outcome.code != errc::none)
          node->log->info(
            "slot-mover: cannot advance the cluster change yet: {}",
            outcome.text);
        done();
      },
      [done](const caf::error&) {
        done();
      });
}

void slot_mover_state::heed(core::member_index m, bool asked, uint32_t slowed) {
  if (asked)
    pace_.asked(now_ms());
  auto [at, first] = slowed_.emplace(m, slowed);
  if (!first && at->second != slowed)
    pace_.slowed(now_ms());
  at->second = slowed;
}

void slot_mover_state::keep_pace() {
  auto& x = node->cluster.moves;
  x.asked = clients_.look(node->worker.operations());
  heed(node->self, x.asked, x.slowed);
  auto set = uint64_t{x.set_mb_per_s} << 20;
  pace_.limit(set != 0 ? set : config.busy_bytes_per_s,
              set != 0 ? set : config.bytes_per_s);
  busy_ = pace_.beside_requests(now_ms());
  auto rate = pace_.rate(now_ms());
  node->statistics.moves.bytes_per_s = rate;
  budget_.set_rate(rate);
}

void slot_mover_state::tick() {
  keep_pace();
  sweep();
  pump();
  save();
  publish();
  propose_step();
  look_for_leavings();
  remove_some();
}

slot_mover_actor::behavior_type
slot_mover(loop_pointer<slot_mover_actor, slot_mover_state> self,
           const slot_mover_config& config, const node_context_ptr& node,
           const slot_mover_collaborators& collaborators) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.with = collaborators;
  st.joins_ = core::join_gatherer{config.join_window_ms};
  st.keep_pace();
  st.adopt(node->newest_view());
  return {
    [&st](replica_answers& answers) {
      st.on_answers(answers);
    },
    [&st](peer_up_atom, uint16_t member, const replica_actor& link) {
      st.up(member, link);
    },
    [&st](peer_down_atom, uint16_t member) {
      st.down(member);
    },
    [&st](liveness_atom, liveness_ptr& liveness) {
      // Slots that wait for a full replica are offered to another one.
      for (core::member_index m = 0; m < st.view->members(); ++m)
        if (liveness->disk_full(m) != st.liveness->disk_full(m))
          st.given_.clear();
      st.liveness = std::move(liveness);
      for (auto i = st.lost_.begin(); i != st.lost_.end();)
        i = st.liveness->catching_up(*i) ? std::next(i) : st.lost_.erase(i);
      if (st.copier_)
        st.copier_->look_again();
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
    [&st](const slots_compared& what) {
      st.on_compared(what);
    },
    [&st](tick_atom) {
      st.tick();
    },
  };
}

} // namespace covey
