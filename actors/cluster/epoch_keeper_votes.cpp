// The epoch keeper's part in Paxos: its vote, its rounds, and whose change is
// next.

#include "covey/actors/cluster/epoch_keeper.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"

#include <algorithm>

namespace covey {

namespace {

epoch_outcome success(epoch_ptr before, epoch_ptr made) {
  epoch_outcome result;
  result.id = made->id;
  result.plan = core::difference(*before, *made);
  result.made = std::move(made);
  result.before = std::move(before);
  return result;
}

epoch_outcome refusal(const core::changed_epoch& x) {
  return epoch_failure(
    x.is_temporary ? errc::unavailable : errc::change_refused, x.error);
}

/// Each may respond with a whole epoch.
constexpr size_t peers_asked_when_behind = 8;

} // namespace

core::epoch_id epoch_keeper_state::next_id() const {
  return {newest->id.generation, newest->id.number + 1};
}

bool epoch_keeper_state::may_vote() const {
  // Whoever has forgotten a vote could give another one.
  const auto& me = newest->members[node->self];
  return ready_ && !node->disk.lost && !acceptor_.abstains() && core::votes(me)
         && me.id == node->me().id;
}

std::vector<core::uuid> epoch_keeper_state::voters() const {
  std::vector<core::uuid> result;
  for (const auto& m : newest->members)
    if (core::votes(m))
      result.push_back(m.id);
  return result;
}

size_t epoch_keeper_state::reachable_voters() const {
  size_t result = may_vote() ? 1 : 0;
  for (size_t i = 0; i < links_.size() && i < newest->members.size(); ++i)
    result += links_[i] && core::votes(newest->members[i]) ? 1 : 0;
  return result;
}

void epoch_keeper_state::on_paxos(core::member_index from,
                                  const core::paxos_message& in) {
  if (core::is_claim(in.verb)) {
    on_claim(from, in);
    return;
  }
  if (in.instance != next_id()) {
    // Who is behind is told; who is ahead tells us.
    if (from != node->self && in.instance == newest->id)
      send_news(from);
    else if (from != node->self)
      send_word(from, in.instance < next_id());
    return;
  }
  if (in.verb == core::paxos_verb::prepare
      || in.verb == core::paxos_verb::accept) {
    vote(from, in);
    return;
  }
  const auto& voter = newest->members[from];
  if (!proposer_)
    return;
  if (!in.value.empty() && in.value != promised_value_) {
    if (!successor(in.value, "a Paxos promise"))
      return;
    promised_value_ = in.value;
  }
  proposer_->receive(voter.id, in, now_ms());
}

void epoch_keeper_state::vote(core::member_index from,
                              const core::paxos_message& in) {
  if (!may_vote() || claim_.bars(in.instance)
      || in.number.member != newest->members[from].id)
    return;
  if (in.verb == core::paxos_verb::accept) {
    auto value = successor(in.value, newest->members[from].name.c_str());
    if (!value || value->id != in.instance)
      return;
  }
  auto answer = acceptor_.receive(in);
  if (!answer)
    return;
  if (!answer->save) {
    send(from, answer->message);
    return;
  }
  if (acceptor_.state().accepted && open_since_ms_ == 0) {
    open_since_ms_ = now_ms();
    node->cluster.voted_epoch = next_id().number;
  }
  self
    ->request(rows, row_timeout,
              kept_rows{{{vote_name, core::encode(acceptor_.state())}}})
    .then(
      [this, from, message = std::move(answer->message)](bool saved) {
        if (!saved)
          return;
        send(from, message);
        pump();
      },
      // Not said, so not binding.
      [](const caf::error&) {});
}

void epoch_keeper_state::send(core::member_index to,
                              const core::paxos_message& what) {
  if (to == node->self)
    on_paxos(to, what);
  else
    send(to, frame_kind::paxos, serialize(what));
}

core::proposer& epoch_keeper_state::current_proposer() {
  // One for each epoch: its rounds must not begin anew.
  if (!proposer_)
    proposer_.emplace(config.rounds, next_id(), voters(), node->me().id, life_);
  return *proposer_;
}

void epoch_keeper_state::pump() {
  if (!proposer_)
    return;
  while (auto out = proposer_->take())
    send_to_voters(*out);
  if (proposer_->decided() && !saving_)
    learn_chosen();
}

void epoch_keeper_state::send_to_voters(const core::paxos_message& what) {
  auto full = serialize(what);
  auto brief = what;
  if (what.verb == core::paxos_verb::accept)
    if (auto value = core::decode_epoch(what.value))
      brief.value = core::encode_delta(*newest, *value);
  auto delta = serialize(brief);
  for (size_t i = 0; i < newest->members.size(); ++i) {
    auto m = static_cast<core::member_index>(i);
    if (!core::votes(newest->members[m]))
      continue;
    if (m == node->self)
      on_paxos(m, what);
    else
      send(m, frame_kind::paxos, reads_deltas(m) ? delta : full);
  }
}

void epoch_keeper_state::learn_chosen() {
  if (now_ms() < next_relay_ms_)
    return;
  auto next = successor(*proposer_->decided(), "this node's Paxos round");
  if (!next)
    return;
  auto heirs = core::must_adopt_first(*newest, *next, node->self);
  if (heirs.empty()) {
    decided(std::move(*next));
    return;
  }
  next_relay_ms_ = now_ms() + config.retry_ms;
  epoch_word word{next->id, *proposer_->decided(),
                  core::follow(*node->cluster.history(), {}, *next)};
  auto full = serialize(word);
  word.epoch = core::encode_delta(*newest, *next);
  auto delta = serialize(word);
  for (auto m : heirs)
    send(m, frame_kind::epoch_word, reads_deltas(m) ? delta : full);
}

epoch_keeper_state::promise epoch_keeper_state::propose(epoch_proposal& what) {
  auto done = self->make_response_promise<epoch_outcome>();
  if (!ready_) {
    done.deliver(
      epoch_failure(errc::unavailable, node->me().name + " is still starting"));
    return done;
  }
  if (queue_.size() >= config.max_waiting) {
    done.deliver(
      epoch_failure(errc::overloaded,
                    "too many cluster changes are queued; try again later"));
    return done;
  }
  auto made = core::make_next(*newest, what.change);
  if (!made.next || what.dry_run) {
    auto out = made.next ? success(newest, std::make_shared<const core::epoch>(
                                             std::move(*made.next)))
                         : refusal(made);
    out.before = newest;
    done.deliver(std::move(out));
    return done;
  }
  if (what.deadline_us == 0)
    what.deadline_us = node->wall_us() + config.default_timeout_us;
  if (std::holds_alternative<core::force_generation>(what.change)) {
    begin_generation(what, done);
    return done;
  }
  queue_.push_back({std::move(what), done, {}, {}, false});
  work_queue();
  return done;
}

void epoch_keeper_state::answer_front(epoch_outcome outcome) {
  if (!outcome.before)
    outcome.before = newest;
  queue_.front().done.deliver(std::move(outcome));
  queue_.pop_front();
}

void epoch_keeper_state::work_queue() {
  while (!queue_.empty() && !saving_) {
    auto& x = queue_.front();
    if (x.before && x.bytes == core::encode(*newest)) {
      answer_front(success(x.before, newest));
      continue;
    }
    if (x.before == newest) {
      if (!proposer_ || proposer_->idle())
        current_proposer().propose(x.bytes, now_ms());
      break;
    }
    // Lost to another, unless epochs were skipped: one of those may be it.
    auto unknown
      = x.offered && x.before && x.before->id.number + 1 != newest->id.number;
    auto made = core::make_next(*newest, x.what.change);
    if (!made.next) {
      answer_front(
        unknown ? epoch_failure(
          errc::timed_out,
          "the change may have been applied already; retrying it failed: "
            + made.error)
                : refusal(made));
      continue;
    }
    auto majority = voters().size() / 2 + 1;
    if (reachable_voters() < majority) {
      answer_front(epoch_failure(errc::unavailable,
                                 std::to_string(reachable_voters()) + " of "
                                   + std::to_string(voters().size())
                                   + " voting members are reachable, but "
                                   + std::to_string(majority)
                                   + " are needed; start or reconnect the "
                                     "others"));
      continue;
    }
    x.before = newest;
    x.bytes = core::encode(*made.next);
    x.offered = false;
    if (x.bytes.size() > core::max_epoch_bytes) {
      answer_front(epoch_failure(
        errc::change_refused,
        "the cluster configuration would exceed its maximum size"));
      continue;
    }
    current_proposer().propose(x.bytes, now_ms());
  }
  pump();
}

void epoch_keeper_state::note_offered() {
  if (!queue_.empty() && proposer_ && proposer_->offered())
    queue_.front().offered = true;
}

void epoch_keeper_state::expire_proposals() {
  auto now_us = node->wall_us();
  note_offered();
  auto first = true;
  for (auto i = queue_.begin(); i != queue_.end();) {
    if (i->what.deadline_us >= now_us) {
      first = false;
      ++i;
      continue;
    }
    if (first && proposer_)
      proposer_->propose({}, now_ms());
    i->done.deliver(
      i->offered
        ? epoch_failure(errc::timed_out,
                        "timed out waiting for a majority of votes; the change "
                        "may still be applied")
        : epoch_failure(
          errc::unavailable,
          "timed out waiting for a majority of votes; nothing was changed"));
    i = queue_.erase(i);
  }
}

void epoch_keeper_state::tick() {
  auto now = now_ms();
  if (!ready_) {
    if (!asking_rows_ && retry_at_ms_ != 0 && now >= retry_at_ms_)
      load();
    return;
  }
  if (saving_ && now >= retry_at_ms_)
    save_decided();
  give_up_vote();
  take_vote_back();
  tell_own_address();
  expire_proposals();
  tick_claims();
  if (proposer_)
    proposer_->tick(now);
  // Nobody may be left who would complete what was begun.
  auto patience = config.complete_ms + 500ull * node->self;
  if (open_since_ms_ != 0 && now >= open_since_ms_ + patience) {
    open_since_ms_ = now;
    if (!proposer_ || proposer_->idle())
      current_proposer().propose({}, now);
  }
  work_queue();
  // Somebody acts by an epoch that we have not heard of: whoever has it answers
  // our word with it.
  if (auto missed = node->cluster.epochs_missed.load(); missed != missed_) {
    missed_ = missed;
    poll_peers(peers_asked_when_behind);
  }
  if (now >= next_word_ms_ && !links_.empty()) {
    next_word_ms_ = now + config.word_ms;
    poll_peers(1);
  }
}

} // namespace covey
