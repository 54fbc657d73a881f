#include "covey/core/leaderless/caspaxos/update_core.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A ballot is also a timestamp, so it must stay close to the date.
constexpr uint64_t max_lead_us = 250'000;
/// No real ballot gets this high. Larger ones from a peer would overflow.
constexpr uint64_t max_followed_ballot = uint64_t{1} << 63;
/// After so many conflicts in a row, the next round waits for a tick.
constexpr uint32_t max_quick_retries = 16;

bool share_round(const update_command& x, const update_command& y) {
  return x.level.level == y.level.level && x.level.count == y.level.count
         && x.local == y.local;
}

} // namespace

void update_core::submit(update_command command) {
  queue_.push_back({std::move(command), false, false});
}

update_core::actions update_core::take_actions() {
  return std::exchange(actions_, {});
}

void update_core::select_commands() {
  COVEY_CHECK(state_ == state::ready && !queue_.empty());
  round_ = {};
  for (auto& x : queue_) {
    if (round_.commands.size() == max_batch || !share_round(x.command, front()))
      break;
    round_.commands.push_back(&x);
    round_.deadline_us = std::min(round_.deadline_us, x.command.deadline_us);
  }
}

void update_core::start(plan next, uint64_t now_us) {
  select_commands();
  round_.route = std::move(next);
  round_.started_us = now_us;
  // On a busy key the ballot of a distant executor is outdated when it arrives.
  auto lead_us = conflicts_ > 1 ? lead_us_ : 0;
  floor_ = std::max(round_.route.date_us + lead_us, floor_ + 1);
  // No ballot of this executor stands for two proposals.
  COVEY_CHECK(floor_ != 0 && (open_.empty() || open_.back().ballot < floor_));
  round_.ballot = floor_;
  state_ = state::preparing;
  actions_.prepare = round_.route.reachable;
  for (const auto* x : round_.commands)
    if (x->command.request)
      actions_.requests.push_back(x->command.request);
}

template <class Predicate>
void update_core::fail_if(Predicate matches) {
  auto any_proposed = false;
  queue_.remove_if([&](const entry& x) {
    if (!matches(x)) {
      any_proposed = any_proposed || x.proposed;
      return false;
    }
    auto unknown
      = (x.proposed && !is_planted(defect_, update_defect::refuse_unknown))
        || x.command.retried || x.command.kind == update_kind::plain_write;
    actions_.results.push_back(
      {x.command.ticket,
       unknown ? update_outcome::unknown : update_outcome::not_applied,
       {},
       nullptr});
    return true;
  });
  if (!any_proposed)
    open_.clear();
}

void update_core::fail_round() {
  auto left = round_.commands.size();
  end_round(state::ready);
  fail_if([&left](const entry&) {
    return left > 0 && left-- > 0;
  });
}

void update_core::reject() {
  select_commands();
  fail_round();
}

void update_core::back_off() {
  end_round(state::backing_off);
}

void update_core::end_round(state next) {
  // Once a proposal is out, its promises must stay.
  if (state_ == state::preparing || state_ == state::executing)
    actions_.release = round_.route.reachable;
  state_ = next;
  round_.commands.clear();
  round_.batch.reset();
  round_.readings.clear();
}

bool update_core::awaits(uint8_t replica) const {
  return (state_ == state::preparing || state_ == state::accepting)
         && contains(round_.route.reachable
                       & ~(round_.succeeded | round_.failed),
                     replica);
}

void update_core::promised(uint8_t replica, std::string record_bytes,
                           bool interrupted,
                           const std::vector<executed_request>& known,
                           uint64_t now_us) {
  if (state_ != state::preparing || !awaits(replica))
    return;
  auto& read = round_.readings.emplace_back();
  read.bytes = std::move(record_bytes);
  auto parsed = read.bytes.empty() ? record{} : decode_record(read.bytes);
  // A replica of an older release does not check the ballot.
  if (!parsed || ballot_floor(*parsed) >= round_.ballot) {
    round_.readings.pop_back();
    failed(replica, parsed ? failure::conflict : failure::permanent,
           parsed ? ballot_floor(*parsed) : 0, now_us);
    return;
  }
  read.parsed = std::move(*parsed);
  for (const auto& request : known) {
    auto is_own = std::any_of(open_.begin(), open_.end(), [&](const auto& x) {
      return x.ballot == request.stamp;
    });
    for (auto* x : round_.commands)
      x->seen_elsewhere |= !is_own && x->command.request == request.request;
  }
  round_.settled = round_.settled && !interrupted;
  round_.succeeded |= only(replica);
  if (round_.route.need.met(round_.succeeded))
    state_ = state::executing;
}

bool update_core::open_batch(const update_context& context) {
  // A flush would hide the proposal.
  if (round_.ballot <= context.emptied_us) {
    floor_
      = std::max(floor_, std::min(context.emptied_us, max_followed_ballot));
    end_round(state::ready);
    return false;
  }
  auto base = round_.readings.front().parsed;
  for (const auto& x : round_.readings)
    if (x.bytes != round_.readings.front().bytes) {
      round_.settled = round_.settled && same_version(base, x.parsed);
      base = merge(base, x.parsed, round_.route.policy);
    }
  auto& batch = round_.batch.emplace(std::move(base), context);
  if (open_.empty() || is_planted(defect_, update_defect::rerun_adopted))
    return true;
  // Only a chosen proposal decides the fate of the open ones.
  round_.settled = false;
  for (const auto& x : open_)
    if (batch.history().includes(executor_, x.ballot)) {
      batch.results() = x.results;
      propose();
      return false;
    }
  if (batch.history().horizon < open_.front().ballot
      && open_.size() < max_open_proposals)
    return true;
  end_round(state::ready);
  fail_if([](const entry& x) {
    return x.proposed;
  });
  return false;
}

void update_core::execute(const update_context& context, bool wrap_up) {
  COVEY_CHECK(state_ == state::executing);
  if (!round_.batch && !open_batch(context))
    return;
  auto& batch = *round_.batch;
  const auto* next = round_.commands[batch.results().size()];
  if (batch.step(next->command, next->seen_elsewhere)
      && (wrap_up || batch.results().size() == round_.commands.size()
          || batch.reply_bytes() >= max_batch_reply_bytes))
    propose();
}

void update_core::propose() {
  auto& batch = *round_.batch;
  // A quorum has promised, and the proposal replaces all that it has accepted.
  COVEY_CHECK(state_ == state::executing
              && round_.route.need.met(round_.succeeded)
              && round_.readings.size() == count(round_.succeeded));
  COVEY_CHECK(ballot_floor(batch.base()) < round_.ballot);
  auto settled
    = round_.settled || is_planted(defect_, update_defect::trust_unsettled);
  if (settled && !batch.changed() && !batch.hides_value()) {
    std::string unchanged;
    encode(batch.base(), unchanged);
    round_.outcome = std::make_shared<std::string>(std::move(unchanged));
    complete();
    return;
  }
  if (settled)
    actions_.requests = batch.requests();
  else
    // The requests behind an adopted value may be known to a minority only.
    for (const auto& x : batch.history().receipts)
      actions_.requests.push_back(x.request);
  if (batch.changed()) {
    open_.push_back({round_.ballot, batch.results()});
    for (size_t i = 0; i < batch.results().size(); ++i)
      round_.commands[i]->proposed
        = round_.commands[i]->command.kind != update_kind::read;
  }
  round_.outcome = std::make_shared<std::string>(
    batch.propose(executor_, round_.ballot, round_.route.policy));
  state_ = state::accepting;
  round_.succeeded = round_.failed = round_.unusable = round_.full = 0;
  actions_.accept = round_.route.reachable;
  actions_.proposal = round_.outcome;
  actions_.adds_data = batch.adds_data();
}

void update_core::accepted(uint8_t replica) {
  if (state_ != state::accepting || !awaits(replica))
    return;
  round_.succeeded |= only(replica);
  if (!round_.route.need.met(round_.succeeded))
    return;
  actions_.chosen = round_.succeeded;
  complete();
}

void update_core::complete() {
  // Replies need a quorum in which no replica counts twice or after a failure.
  COVEY_CHECK(round_.route.need.met(round_.succeeded)
              && (round_.succeeded & (round_.failed | ~round_.route.reachable))
                   == 0);
  auto results = std::move(round_.batch->results());
  // The value may have changed again since an adopted proposal.
  auto is_current = open_.empty() || open_.back().ballot == round_.ballot;
  end_round(state::ready);
  for (auto& x : results) {
    // A command of an adopted proposal may have timed out since.
    if (queue_.empty() || front().ticket != x.ticket)
      continue;
    if (front().kind == update_kind::read
        || (is_current && &x == &results.back()))
      x.record = round_.outcome;
    queue_.pop_front();
    actions_.results.push_back(std::move(x));
  }
  forget_proposals();
  conflicts_ = 0;
  lead_us_ = 0;
}

void update_core::forget_proposals() {
  open_.clear();
  auto x = queue_.begin();
  for (size_t i = 0; i < max_batch && x != queue_.end(); ++i, ++x)
    x->proposed = false;
}

void update_core::failed(uint8_t replica, failure why, uint64_t floor,
                         uint64_t now_us) {
  if (!awaits(replica))
    return;
  auto& r = round_;
  if (r.failed == 0)
    r.first_failure_us = now_us;
  r.failed |= only(replica);
  r.unusable |= why >= failure::permanent ? only(replica) : 0;
  r.full |= why == failure::no_space ? only(replica) : 0;
  floor_ = std::max(floor_, std::min(floor, max_followed_ballot));
  auto is_lost = !r.route.need.possible(r.failed | ~r.route.reachable);
  // A round that kept its other promises could deadlock with the higher one.
  if (why == failure::conflict && (state_ == state::preparing || is_lost)) {
    lead_us_ = std::clamp(now_us - r.started_us, lead_us_, max_lead_us);
    end_round(++conflicts_ % max_quick_retries != 0 ? state::ready
                                                    : state::backing_off);
  } else if (r.route.need.possible(r.unusable | ~r.route.reachable)) {
    if (is_lost)
      back_off();
  } else if (state_ == state::accepting && r.full == r.route.reachable) {
    if (open_.size() == 1 && open_.front().ballot == r.ballot)
      forget_proposals();
    actions_.release = r.route.reachable;
    fail_round();
  } else if (state_ == state::preparing || r.full != (r.failed | r.succeeded)) {
    fail_round();
  }
  // Otherwise every replica so far was full. If the rest are too, the commands
  // were certainly not applied, which is worth the wait.
}

void update_core::tick(uint64_t now_us) {
  auto waits = state_ == state::preparing || state_ == state::accepting;
  auto stalled = waits && round_.failed != 0
                 && now_us >= round_.first_failure_us + stall_us;
  const auto& route = round_.route;
  if (stalled && !route.need.possible(round_.unusable | ~route.reachable))
    fail_round();
  else if ((stalled && round_.failed != round_.unusable)
           || state_ == state::backing_off || now_us >= round_.deadline_us)
    end_round(state::ready);
  // Repeating the prepare keeps the turn during a long transaction.
  if (state_ == state::executing && round_.batch)
    actions_.prepare = route.reachable;
  fail_if([now_us](const entry& x) {
    return now_us >= x.command.deadline_us;
  });
}

} // namespace covey::core
