#include "covey/actors/cluster/epoch_claims.hpp"

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

namespace covey {

epoch_outcome epoch_success(epoch_ptr before, epoch_ptr made) {
  auto id = made->id;
  auto plan = core::difference(*before, *made);
  return {errc::none,       {}, id, std::move(plan), std::move(made),
          std::move(before)};
}

void epoch_claims::begin(epoch_proposal what, epoch_promise done,
                         uint64_t min_generation) {
  if (attempt_ || store_.saving()) {
    done.deliver(
      epoch_failure(errc::unavailable,
                    "another cluster change is being committed; try again"));
    return;
  }
  auto made = core::make_next(*store_.newest(), what.change);
  if (auto error = made.next ? check_survivors(*made.next) : made.error;
      !error.empty()) {
    auto out = epoch_failure(
      made.next ? errc::unavailable : errc::change_refused, std::move(error));
    out.before = store_.newest();
    done.deliver(std::move(out));
    return;
  }
  auto& next = *made.next;
  if (next.id.generation < min_generation) {
    next.id.generation = min_generation;
    next.changes.front().since = next.id;
  }
  core::ballot number{++attempts_, cx_.node->me().id, cx_.life};
  attempt_.emplace(attempt{core::claimant{std::move(next), number},
                           std::move(what), std::move(done), store_.newest()});
  send_claims();
}

std::string epoch_claims::check_survivors(const core::epoch& made) const {
  std::string names;
  for (size_t m = 0; m < made.members.size(); ++m)
    if (core::votes(made.members[m])
        && !(m == cx_.node->self ? rounds_.may_vote() : peers_.is_connected(m)))
      names += (names.empty() ? "" : ", ") + made.members[m].name;
  if (names.empty())
    return {};
  return "some remaining members are unreachable or have lost their data: "
         + names
         + "; start them, or include them in the removal if they are "
           "permanently lost";
}

void epoch_claims::send(core::member_index to,
                        const core::paxos_message& what) {
  if (to == cx_.node->self)
    receive(to, what);
  else
    peers_.send(to, frame_kind::paxos, serialize(what));
}

void epoch_claims::send_claims() {
  constexpr uint64_t resend_interval_ms = 500;
  attempt_->resend_ms = cx_.now_ms() + resend_interval_ms;
  auto claim = attempt_->claimant.claim();
  auto open = attempt_->claimant.open();
  for (const auto& id : open) {
    // This node's own refusal ends the attempt at once.
    if (!attempt_ || attempt_->claimant.claim().number != claim.number)
      return;
    send(store_.newest()->find_member(id).value(), claim);
  }
}

void epoch_claims::receive(core::member_index from,
                           const core::paxos_message& in) {
  if (in.verb == core::paxos_verb::claim)
    return on_claim(from, in);
  if (in.verb == core::paxos_verb::unsure)
    return on_inquiry(from, in);
  if (in.verb != core::paxos_verb::withdrawn)
    return on_response(from, in);
  if (in.number.member != store_.newest()->members[from].id
      || !store_.claim.withdraw(in.number))
    return;
  cx_.node->log->info("epoch-keeper: the forced removal was aborted; staying "
                      "in the current generation");
  // If a crash loses this write, the node asks the claimant again.
  store_.save(epoch_store::claim_name, store_.claim.state());
}

void epoch_claims::on_response(core::member_index from,
                               const core::paxos_message& in) {
  if (!attempt_ || store_.saving())
    return;
  auto& claimant = attempt_->claimant;
  claimant.receive(store_.newest()->members[from].id, in);
  if (claimant.granted()) {
    store_.commit(claimant.made());
  } else if (claimant.outbid() != 0) {
    auto old = *std::exchange(attempt_, std::nullopt);
    begin(std::move(old.what), std::move(old.done), old.claimant.outbid() + 1);
  } else if (!claimant.refusal().empty()) {
    abort_attempt(errc::change_refused,
                  claimant.refusal() + "; nothing was changed");
  }
}

void epoch_claims::on_claim(core::member_index from,
                            const core::paxos_message& in) {
  const auto& newest = *store_.newest();
  const auto& sender = newest.members[from];
  auto wanted = core::decode_epoch(in.value);
  if (!wanted || wanted->id != in.instance || in.number.member != sender.id)
    return;
  // Of two concurrent claimants, the one with the lower ID continues.
  if (attempt_ && !store_.saving() && sender.id < cx_.node->me().id)
    abort_attempt(errc::change_refused,
                  sender.name
                    + " is running a forced removal at the same time: check "
                      "'covey members' before you try again");
  if (!rounds_.may_vote() || store_.saving()) {
    const auto* why = store_.saving()
                        ? "another cluster change was just committed; try again"
                        : "the node has lost its data and cannot vote; stop it "
                          "and include it in the removal";
    return send(from,
                {core::paxos_verb::declined, in.instance, in.number, {}, why});
  }
  auto answer = store_.claim.receive(in, *wanted, newest, [this](auto m) {
    return peers_.is_connected(m);
  });
  if (!answer.save)
    return send(from, answer.message);
  cx_.node->log->warn(
    "epoch-keeper: {} is starting generation {} for a forced removal; this "
    "node no longer votes in earlier generations",
    sender.name, in.instance.generation);
  has_logged_wait_ = false;
  next_inquiry_ms_ = cx_.now_ms() + cx_.config.word_ms;
  store_.save(epoch_store::claim_name, store_.claim.state(),
              [this, from, message = std::move(answer.message)] {
                send(from, message);
              });
}

void epoch_claims::on_inquiry(core::member_index from,
                              const core::paxos_message& in) {
  if (in.number.member != cx_.node->me().id || store_.saving()
      || (attempt_ && attempt_->claimant.claim().number == in.number))
    return;
  // A claim ends with the actor that made it.
  if (store_.newest()->id < in.instance)
    send(from, {core::paxos_verb::withdrawn, in.instance, in.number, {}, {}});
  else if (from != cx_.node->self)
    peers_.send_epoch(from);
}

void epoch_claims::abort_attempt(errc code, std::string text) {
  auto ended = *std::exchange(attempt_, std::nullopt);
  const auto& claim = ended.claimant.claim();
  const auto& members = ended.claimant.made().members;
  for (core::member_index m = 0; m < members.size(); ++m)
    if (core::votes(members[m]))
      send(m,
           {core::paxos_verb::withdrawn, claim.instance, claim.number, {}, {}});
  auto out = epoch_failure(code, std::move(text));
  out.before = store_.newest();
  ended.done.deliver(std::move(out));
}

void epoch_claims::on_adopted() {
  if (!attempt_)
    return;
  if (store_.newest()->id != attempt_->claimant.made().id)
    return abort_attempt(errc::change_refused,
                         "another cluster change was committed in the "
                         "meantime: check 'covey members' and try again");
  attempt_->done.deliver(epoch_success(attempt_->before, store_.newest()));
  attempt_.reset();
}

void epoch_claims::tick() {
  auto now = cx_.now_ms();
  if (attempt_ && !store_.saving()) {
    if (attempt_->what.deadline_us < cx_.node->wall_us())
      abort_attempt(
        errc::unavailable,
        "some remaining members did not respond in time; nothing was changed");
    else if (now >= attempt_->resend_ms)
      send_claims();
  }
  const auto& newest = *store_.newest();
  if (!store_.claim.bars(newest.id) || now < next_inquiry_ms_)
    return;
  next_inquiry_ms_ = now + cx_.config.word_ms;
  const auto& held = store_.claim.state();
  auto m = newest.find_member(held.promised.member);
  if (!m)
    return;
  if (*m != cx_.node->self && !std::exchange(has_logged_wait_, true))
    cx_.node->log->warn(
      "epoch-keeper: waiting for {} to confirm whether generation {} has "
      "started; if that node is permanently lost, run 'covey remove --force' "
      "again and remove it too",
      newest.members[*m].name, held.instance.generation);
  send(*m, {core::paxos_verb::unsure, held.instance, held.promised, {}, {}});
}

} // namespace covey
