// The epoch keeper's part in beginning a generation among survivors.

#include "covey/actors/cluster/epoch_keeper.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Between two claims to one who has not answered.
constexpr uint64_t repeat_ms = 500;
} // namespace

void epoch_keeper_state::begin_generation(epoch_proposal& what, promise done) {
  if (attempt_ || saving_) {
    done.deliver(
      epoch_failure(errc::unavailable,
                    "another cluster change is being committed; try again"));
    return;
  }
  claim(std::move(what.change), std::move(done), what.deadline_us, 0);
}

void epoch_keeper_state::claim(core::epoch_change change, promise done,
                               uint64_t deadline_us, uint64_t generation) {
  auto made = core::make_next(*newest, change);
  auto error = made.next ? std::string{} : made.error;
  auto code = errc::change_refused;
  if (error.empty()) {
    error = unreachable(*made.next);
    code = errc::unavailable;
  }
  if (!error.empty()) {
    auto out = epoch_failure(code, std::move(error));
    out.before = newest;
    done.deliver(std::move(out));
    return;
  }
  auto& next = *made.next;
  if (next.id.generation < generation) {
    next.id.generation = generation;
    next.changes.front().since = next.id;
  }
  core::ballot number{++attempts_, node->me().id, life_};
  attempt_.emplace(attempt{core::claimant{std::move(next), number},
                           std::move(change), std::move(done), newest,
                           deadline_us, 0});
  send_claims();
}

std::string epoch_keeper_state::unreachable(const core::epoch& made) const {
  std::string names;
  for (size_t m = 0; m < made.members.size(); ++m) {
    auto there = m == node->self ? may_vote()
                                 : m < links_.size() && links_[m] != nullptr;
    if (core::votes(made.members[m]) && !there)
      names += (names.empty() ? "" : ", ") + made.members[m].name;
  }
  if (names.empty())
    return {};
  return "some remaining members are unreachable or have lost their data: "
         + names
         + "; start them, or include them in the removal if they are "
           "permanently lost";
}

void epoch_keeper_state::send_claims() {
  attempt_->next_ms = now_ms() + repeat_ms;
  auto claim = attempt_->claimant.claim();
  auto open = attempt_->claimant.open();
  for (const auto& id : open) {
    // Our own refusal ends it before all have been asked.
    if (!attempt_ || attempt_->claimant.claim().number != claim.number)
      return;
    send(newest->find_member(id).value(), claim);
  }
}

void epoch_keeper_state::on_claim(core::member_index from,
                                  const core::paxos_message& in) {
  switch (in.verb) {
    case core::paxos_verb::claim:
      promise_generation(from, in);
      return;
    case core::paxos_verb::unsure:
      tell_of_claim(from, in);
      return;
    case core::paxos_verb::withdrawn:
      if (in.number.member == newest->members[from].id)
        withdraw_claim(in.number);
      return;
    default:
      break;
  }
  if (!attempt_ || saving_)
    return;
  auto& claimant = attempt_->claimant;
  claimant.receive(newest->members[from].id, in);
  if (claimant.granted()) {
    decided(claimant.made());
  } else if (claimant.outbid() != 0) {
    auto again = std::move(*attempt_);
    attempt_.reset();
    claim(std::move(again.change), std::move(again.done), again.deadline_us,
          again.claimant.outbid() + 1);
  } else if (!claimant.refusal().empty()) {
    end_attempt(epoch_failure(errc::change_refused,
                              claimant.refusal() + "; nothing was changed"));
  }
}

void epoch_keeper_state::promise_generation(core::member_index from,
                                            const core::paxos_message& in) {
  auto wanted = core::decode_epoch(in.value);
  if (!wanted || wanted->id != in.instance
      || in.number.member != newest->members[from].id)
    return;
  // Of two that begin one at once, the lower id goes on.
  if (attempt_ && !saving_ && in.number.member < node->me().id)
    end_attempt(
      epoch_failure(errc::change_refused,
                    newest->members[from].name
                      + " is running a forced removal at the same time: check "
                        "'covey members' before you try again"));
  core::generation_claim::answer answer;
  if (may_vote() && !saving_) {
    answer = claim_.receive(in, *wanted, *newest, [this](core::member_index m) {
      return m < links_.size() && links_[m] != nullptr;
    });
  } else {
    answer.message
      = {core::paxos_verb::declined,
         in.instance,
         in.number,
         {},
         saving_ ? "another cluster change was just committed; try again"
                 : "the node has lost its data and cannot vote; stop it and "
                   "include it in the removal"};
  }
  if (!answer.save) {
    send(from, answer.message);
    return;
  }
  node->log->warn("epoch-keeper: {} is starting generation {} for a forced "
                  "removal; this node no longer votes in earlier generations",
                  newest->members[from].name, in.instance.generation);
  told_of_claim_ = false;
  next_question_ms_ = now_ms() + config.word_ms;
  self
    ->request(rows, row_timeout,
              kept_rows{{{claim_name, core::encode(claim_.state())}}})
    .then(
      [this, from, message = std::move(answer.message)](bool saved) {
        if (saved)
          send(from, message);
      },
      // Not said, so not binding.
      [](const caf::error&) {});
}

void epoch_keeper_state::withdraw_claim(const core::ballot& number) {
  if (!claim_.withdraw(number))
    return;
  node->log->info("epoch-keeper: the forced removal was aborted; staying in "
                  "the current generation");
  // If this is lost with a crash, it is asked for again.
  self
    ->request(rows, row_timeout,
              kept_rows{{{claim_name, core::encode(claim_.state())}}})
    .then([](bool) {}, [](const caf::error&) {});
}

void epoch_keeper_state::tell_of_claim(core::member_index to,
                                       const core::paxos_message& in) {
  if (in.number.member != node->me().id || saving_
      || (attempt_ && attempt_->claimant.claim().number == in.number))
    return;
  if (!(newest->id < in.instance)) {
    if (to != node->self)
      send_word(to, true);
    return;
  }
  // Claims end with the life of the actor that made them.
  send(to, {core::paxos_verb::withdrawn, in.instance, in.number, {}, {}});
}

void epoch_keeper_state::end_attempt(epoch_outcome outcome) {
  auto ended = std::move(*attempt_);
  attempt_.reset();
  const auto& claim = ended.claimant.claim();
  for (size_t m = 0; m < ended.claimant.made().members.size(); ++m)
    if (core::votes(ended.claimant.made().members[m]))
      send(static_cast<core::member_index>(m),
           {core::paxos_verb::withdrawn, claim.instance, claim.number, {}, {}});
  outcome.before = newest;
  ended.done.deliver(std::move(outcome));
}

void epoch_keeper_state::settle_attempt() {
  if (!attempt_)
    return;
  if (newest->id != attempt_->claimant.made().id) {
    end_attempt(epoch_failure(errc::change_refused,
                              "another cluster change was committed in the "
                              "meantime: check 'covey members' and try again"));
    return;
  }
  epoch_outcome out;
  out.id = newest->id;
  out.plan = core::difference(*attempt_->before, *newest);
  out.made = newest;
  out.before = attempt_->before;
  attempt_->done.deliver(std::move(out));
  attempt_.reset();
}

void epoch_keeper_state::tick_claims() {
  auto now = now_ms();
  if (attempt_ && !saving_) {
    if (attempt_->deadline_us < node->wall_us())
      end_attempt(epoch_failure(
        errc::unavailable,
        "some remaining members did not respond in time; nothing was changed"));
    else if (now >= attempt_->next_ms)
      send_claims();
  }
  if (!claim_.bars(newest->id) || now < next_question_ms_)
    return;
  next_question_ms_ = now + config.word_ms;
  const auto& held = claim_.state();
  auto who = newest->find_member(held.promised.member);
  if (!who)
    return;
  if (*who != node->self && !std::exchange(told_of_claim_, true))
    node->log->warn("epoch-keeper: waiting for {} to confirm whether "
                    "generation {} has started; if that node is permanently "
                    "lost, run 'covey remove --force' again and remove it too",
                    newest->members[*who].name, held.instance.generation);
  send(*who, {core::paxos_verb::unsure, held.instance, held.promised, {}, {}});
}

bool epoch_keeper_state::has_forgotten(const core::epoch& next) const {
  auto me = next.find_member(node->me().id);
  if (!me || next.members[*me].state == core::member_state::removed
      || next.cluster != newest->cluster || !(newest->id < next.id)
      || next.members.size() <= node->members_before_reuse)
    return false;
  // None of them would have been given away before this node had said that it
  // knows of a later epoch (docs/internals/design/epochs.md).
  const auto& known = newest->members;
  auto [mine, theirs] = std::mismatch(
    known.begin(), known.end(), next.members.begin(), next.members.end(),
    [](const auto& x, const auto& y) {
      return x.id == y.id || x.state == core::member_state::removed;
    });
  if (mine == known.end() || theirs == next.members.end())
    return false;
  auto why = "the data directory has reverted to epoch "
             + std::to_string(newest->id.number)
             + " from a later epoch: the member index of " + mine->name
             + " now belongs to another member";
  node->doubt_disk(std::nullopt, why);
  if (node->hooks.on_disk_lost)
    node->hooks.on_disk_lost(why);
  return true;
}

bool epoch_keeper_state::is_left_out(const core::epoch& next) const {
  auto me = next.find_member(node->me().id);
  auto forced = next.id.generation > newest->id.generation;
  // Places of members that this node knows may be others' by now.
  auto reused = next.id.number > newest->id.number + 1
                && next.members.size() > node->members_before_reuse;
  if (next.cluster != newest->cluster || (!forced && !reused)
      || (me && next.members[*me].state != core::member_state::removed))
    return false;
  node->log->warn(
    "epoch-keeper: epoch {}.{} excludes {}, so this node is shutting down; "
    "writes that it accepted after its removal are not in the cluster",
    next.id.generation, next.id.number, node->me().name);
  if (node->hooks.on_removed)
    node->hooks.on_removed();
  return true;
}

} // namespace covey
