#include "covey/actors/cluster/epoch_keeper.hpp"

#include "covey/actors/node/cluster_load.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

namespace covey {

namespace {

epoch_outcome refusal(const core::changed_epoch& x) {
  auto result = epoch_failure(errc::change_refused, x.error);
  result.is_unchanged = x.is_unchanged;
  return result;
}

/// A Paxos round without a value proves that no later epoch has been chosen.
bool only_confirms(const core::epoch_change& change) {
  const auto* set = std::get_if<core::change_set>(&change);
  return set != nullptr && set->parts.empty();
}

} // namespace

epoch_keeper_state::epoch_keeper_state(keeper_context cx)
  : cx_(std::move(cx)), store_(cx_, [this](const core::epoch& before) {
      on_adopted(before);
    }) {}

void epoch_keeper_state::load() {
  is_loading_ = true;
  kept_rows_query query{
    {epoch_store::epoch_name, epoch_store::vote_name, epoch_store::claim_name}};
  cx_.self->request(cx_.rows, row_timeout, std::move(query))
    .then(
      [this](const kept_rows& found) {
        on_loaded(found);
      },
      [this](const caf::error&) {
        is_loading_ = false;
        reload_at_ms_ = cx_.now_ms() + cx_.config.retry_ms;
        cx_.node->log->warn("epoch-keeper: cannot read the stored cluster "
                            "configuration; retrying");
      });
}

void epoch_keeper_state::on_loaded(const kept_rows& found) {
  is_loading_ = false;
  auto vote = store_.restore(found);
  if (!vote)
    return;
  ready_ = true;
  version_.update(*store_.newest());
  rounds_.start(*vote);
  for (const auto& sink : sinks_)
    publish(sink);
  for (core::member_index m = 0; m < peers_.size(); ++m)
    peers_.send_id(m);
}

void epoch_keeper_state::on_adopted(const core::epoch& before) {
  // Only the node that got the epoch decided announces it to all members.
  const auto* proposer = rounds_.find_proposer();
  auto announces
    = (proposer != nullptr && proposer->decided()) || claims_.is_claiming();
  version_.update(*store_.newest());
  note_offered();
  rounds_.start();
  peers_.on_adopted(before);
  for (const auto& sink : sinks_)
    publish(sink);
  for (core::member_index m = 0; announces && m < peers_.size(); ++m)
    peers_.send_delta(m);
  claims_.on_adopted();
  work_queue();
}

void epoch_keeper_state::publish(const epoch_sink_actor& sink) const {
  cx_.self->send(sink, epoch_atom::value, store_.newest());
}

void epoch_keeper_state::receive(const gossip_frame& in) {
  const auto& newest = *store_.newest();
  // A member of a later epoch is ignored until this node has that epoch.
  if (!ready_ || in.peer >= newest.members.size())
    return;
  auto is_paxos = in.kind == frame_kind::paxos;
  if (auto x = is_paxos ? parse_paxos(in.message) : std::nullopt) {
    if (x->verb == core::paxos_verb::accept && x->instance == store_.next_id())
      if (auto value = core::expand_delta(newest, x->value))
        x->value = std::move(*value);
    if (core::is_claim(x->verb))
      claims_.receive(in.peer, *x);
    else
      rounds_.receive(in.peer, *x);
  } else if (auto y = is_paxos ? std::nullopt : parse_epoch_word(in.message)) {
    peers_.receive(in.peer, *y);
  } else {
    cx_.node->log->warn(
      "epoch-keeper: dropped a malformed message of {} bytes from {}",
      in.message.size(), newest.members[in.peer].name);
  }
  rounds_.flush();
}

core::changed_epoch
epoch_keeper_state::next_with(const core::epoch_change& change) const {
  return core::make_next(version_.with_version(*store_.newest()), change,
                         cluster_space_of(*cx_.node, *cx_.node->newest_view()));
}

void epoch_keeper_state::propose(epoch_proposal& what, epoch_promise done) {
  if (!ready_ || queue_.size() >= cx_.config.max_waiting) {
    done.deliver(
      ready_
        ? epoch_failure(errc::overloaded,
                        "too many cluster changes are queued; try again later")
        : epoch_failure(errc::unavailable,
                        cx_.node->me().name + " is still starting"));
    return;
  }
  const auto& newest = store_.newest();
  auto made = next_with(what.change);
  if (!made.next || what.dry_run) {
    auto out = made.next ? epoch_success(
                 newest, std::make_shared<core::epoch>(std::move(*made.next)))
                         : refusal(made);
    out.before = newest;
    done.deliver(std::move(out));
    return;
  }
  if (what.deadline_us == 0)
    what.deadline_us = cx_.node->wall_us() + cx_.config.default_timeout_us;
  if (std::holds_alternative<core::force_generation>(what.change))
    return claims_.begin(std::move(what), std::move(done));
  queue_.push_back({std::move(what), std::move(done), {}, {}, false});
  work_queue();
}

void epoch_keeper_state::work_queue() {
  for (; !queue_.empty() && !store_.saving(); queue_.pop_front()) {
    auto outcome = advance(queue_.front());
    if (!outcome)
      break;
    if (!outcome->before)
      outcome->before = store_.newest();
    queue_.front().done.deliver(std::move(*outcome));
  }
  rounds_.flush();
}

std::optional<epoch_outcome> epoch_keeper_state::advance(queued_proposal& x) {
  const auto& newest = store_.newest();
  if (x.before && x.bytes == core::encode(*newest))
    return epoch_success(x.before, newest);
  if (x.before != newest) {
    auto made = next_with(x.what.change);
    // If this node has skipped epochs, one of them may have made the change.
    if (!made.next && x.offered && x.before
        && x.before->id.number + 1 != newest->id.number)
      return epoch_failure(
        errc::timed_out,
        "the change may have been applied already; retrying it failed: "
          + made.error);
    if (!made.next)
      return refusal(made);
    auto voters = rounds_.voters().size();
    if (auto up = rounds_.reachable_voters(); up <= voters / 2)
      return epoch_failure(errc::unavailable,
                           std::to_string(up) + " of " + std::to_string(voters)
                             + " voting members are reachable, but "
                             + std::to_string(voters / 2 + 1)
                             + " are needed; start or reconnect the others");
    x.before = newest;
    x.bytes = only_confirms(x.what.change) ? "" : core::encode(*made.next);
    x.offered = false;
    if (x.bytes.size() > core::max_epoch_bytes)
      return epoch_failure(
        errc::change_refused,
        "the cluster configuration would exceed its maximum size");
  } else if (!rounds_.proposer().idle()) {
    return std::nullopt;
  } else if (x.bytes.empty()) {
    return epoch_success(newest, newest);
  }
  rounds_.proposer().propose(x.bytes, cx_.now_ms());
  return std::nullopt;
}

void epoch_keeper_state::note_offered() {
  const auto* proposer = rounds_.find_proposer();
  if (!queue_.empty() && proposer != nullptr && proposer->offered())
    queue_.front().offered = true;
}

void epoch_keeper_state::expire_proposals() {
  auto now_us = cx_.node->wall_us();
  note_offered();
  for (auto i = queue_.begin(); i != queue_.end();) {
    if (i->what.deadline_us >= now_us) {
      ++i;
      continue;
    }
    if (i == queue_.begin() && rounds_.find_proposer() != nullptr)
      rounds_.proposer().propose({}, cx_.now_ms());
    std::string text = "timed out waiting for a majority of votes; ";
    i->done.deliver(i->offered ? epoch_failure(
                      errc::timed_out, text + "the change may still be applied")
                               : epoch_failure(errc::unavailable,
                                               text + "nothing was changed"));
    i = queue_.erase(i);
  }
}

void epoch_keeper_state::propose_own_changes() {
  // A later tick repeats a change that is still needed, whatever its outcome.
  auto submit = [this](core::epoch_change change) {
    cx_.self
      ->request(epoch_keeper_actor{cx_.self}, caf::infinite,
                epoch_proposal{std::move(change), false, 0})
      .then([](const epoch_outcome&) {}, [](const caf::error&) {});
  };
  auto needs_epoch = rounds_.review_vote();
  if (cx_.now_ms() < next_own_change_ms_)
    return;
  next_own_change_ms_ = cx_.now_ms() + cx_.config.word_ms;
  if (!queue_.empty())
    return;
  if (needs_epoch || version_.needs_epoch(*store_.newest()))
    return submit(core::begin_votes_anew{});
  auto moved
    = cx_.node->cluster.addresses.moved(cx_.node->self, *store_.newest());
  if (!moved.empty()
      && rounds_.reachable_voters() > rounds_.voters().size() / 2)
    submit(core::set_addresses{std::move(moved)});
}

void epoch_keeper_state::tick() {
  if (!ready_) {
    if (!is_loading_ && reload_at_ms_ != 0 && cx_.now_ms() >= reload_at_ms_)
      load();
    return;
  }
  store_.tick();
  version_.update(*store_.newest());
  propose_own_changes();
  expire_proposals();
  claims_.tick();
  rounds_.tick();
  work_queue();
  peers_.tick();
}

epoch_keeper_actor::behavior_type epoch_keeper_state::start() {
  load();
  return {
    [this](const gossip_frame& in) {
      receive(in);
    },
    [this](peer_up_atom, uint16_t m, const gossip_link_actor& link, uint64_t) {
      peers_.set_link(m, link);
      if (!ready_)
        return;
      version_.update(*store_.newest());
      peers_.send_id(m);
    },
    [this](peer_down_atom, uint16_t m) {
      peers_.set_link(m, gossip_link_actor{});
    },
    [this](caf::subscribe_atom, const epoch_sink_actor& sink) {
      sinks_.push_back(sink);
      if (ready_)
        publish(sink);
    },
    [this](epoch_proposal& what) {
      auto done = cx_.self->make_response_promise<epoch_outcome>();
      propose(what, done);
      return done;
    },
    [this](tick_atom) {
      tick();
    },
  };
}

epoch_keeper_actor::behavior_type
epoch_keeper(epoch_keeper_actor::stateful_pointer<epoch_keeper_holder> self,
             const epoch_keeper_config& config, const node_context_ptr& node,
             const row_keeper_actor& rows) {
  auto life = core::hash64(std::to_string(node->run), config.seed);
  return self->state.value
    .emplace(keeper_context{self, config, node, rows, life})
    .start();
}

} // namespace covey
