#include "covey/actors/coordinator/read_path.hpp"

#include "covey/actors/coordinator/read_results.hpp"
#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey {

namespace {

bool is_reading(const pending_request* r) {
  return r != nullptr && !r->awaits_epoch && r->is<pending_get>()
         && r->as<pending_get>().progress.reading();
}

std::vector<ticket> take_joined(pending_request& r) {
  if (!r.is<pending_get>())
    return {};
  return std::exchange(r.as<pending_get>().joined, {});
}

} // namespace

next_step read_path::start(pending_request& r, const core::requirement& need) {
  ++cx_.new_gets;
  return join(r) ? next_step::wait : read(r, need);
}

bool read_path::join(pending_request& r) {
  if (r.records)
    return false;
  auto hash
    = core::hash64(r.key, r.keyspace->id + (uint64_t{r.level.count} << 40)
                            + (uint64_t(r.level.level) << 32));
  // A read that has been sent may precede a write that this client has seen.
  auto found = unsent_.find(
    hash, is_planted(cx_.config.planted, planted_bug::join_sent_read));
  auto* leader = found ? requests_.find(*found) : nullptr;
  if (!is_reading(leader) || leader->keyspace != r.keyspace
      || leader->key != r.key || leader->latest_only != r.latest_only
      || leader->accepts_plain != r.accepts_plain
      || leader->level.level != r.level.level
      || leader->level.count != r.level.count) {
    unsent_.add(hash, r.own);
    return false;
  }
  ++cx_.node->worker.counters.joined_gets;
  r.kind = joined_get{*found};
  leader->as<pending_get>().joined.push_back(r.own);
  return true;
}

next_step read_path::read(pending_request& r, const core::requirement& need) {
  auto joined = take_joined(r);
  core::get_core::memory reused;
  if (!spare_.empty()) {
    reused = std::move(spare_.back());
    spare_.pop_back();
  }
  auto order = cx_.router.rank(r.list);
  auto& get = r.kind.emplace<pending_get>(need, order, r.keyspace->policy,
                                          std::move(reused));
  if (!joined.empty())
    get.joined = std::move(joined);
  if (order.size() < r.home_count())
    if (auto step = refuse_unreachable(r, need))
      return *step;
  auto action
    = get.progress.start(r.accepts_plain && !r.keyspace->is_mergeable());
  get.asked_first = action.read | action.digest;
  if (get.asked_first != 0)
    schedule_hedge(r);
  return act(r, action);
}

std::optional<next_step>
read_path::refuse_unreachable(pending_request& r,
                              const core::requirement& need) {
  auto down = cx_.router.unreachable(r.list);
  if (need.possible(down))
    return std::nullopt;
  if (cx_.router.expects_replica(r.list, cx_.now_us))
    return next_step::await_replicas;
  auto reachable = core::first_homes(r.home_count()) & ~down;
  auto a = error_response(errc::unavailable,
                          cx_.planner.explain(r, need, reachable, "reachable"));
  a.needed = need.needed();
  respond_all(r, std::move(a));
  return next_step::finish;
}

next_step read_path::act(pending_request& r,
                         const core::get_core::action& action) {
  auto& progress = r.as<pending_get>().progress;
  for (auto i : core::places_in(action.read | action.digest)) {
    auto& body = cx_.send<replica_read>(r, i, op_purpose::request);
    body.flushed = progress.need().overlaps_itself();
    if (core::contains(action.digest, i)) {
      body.digest_number = core::version_hash_number;
      body.digest_above = cx_.config.digest_above_bytes;
    }
  }
  for (auto i : core::places_in(action.repair))
    repairs_.repair(r, i, !progress.answered());
  // Replicas that are still silent have taken at least this long.
  if ((action.answer || action.fail) && progress.awaited() != 0)
    record_latency(r, progress.awaited());
  if (action.answer) {
    succeed(r);
    if (r.as<pending_get>().has_met_failure)
      repairs_.refill(r);
  }
  if (action.fail)
    respond_all(r, cx_.quorum_error(r, read_error_code(r, errc::quorum_not_met),
                                    progress.need(), progress.answers()));
  if (!progress.settled())
    return next_step::wait;
  constexpr size_t max_spare = 1024;
  if (action.answer && spare_.size() < max_spare)
    if (auto memory = progress.release())
      spare_.push_back(std::move(memory));
  return next_step::finish;
}

next_step read_path::on_response(pending_request& r, const ticket& sent,
                                 replica_answer& a) {
  if (a.kind == answer_kind::failed)
    r.as<pending_get>().has_met_failure = true;
  if (sent.purpose == op_purpose::repair)
    return on_repaired(r, sent, a);
  auto& progress = r.as<pending_get>().progress;
  if (a.kind != answer_kind::failed)
    record_latency(r, progress.awaited() & core::only(sent.place));
  if (a.kind == answer_kind::record) {
    r.held.absorb(std::move(a.charge));
    auto action = progress.record_from(sent.place, std::move(a.bytes));
    auto only_waits = progress.reading() && (action.read | action.digest) == 0;
    return only_waits ? next_step::wait : act(r, action);
  }
  if (a.kind == answer_kind::digest) {
    auto action = progress.digest_from(sent.place, a.digest);
    if (action.read != 0)
      ++cx_.node->worker.counters.digest_misses;
    return act(r, action);
  }
  if (progress.reading() && exceeds_response_memory(cx_, a)) {
    respond_all(r, error_response(errc::overloaded, a.text));
    return next_step::finish;
  }
  return act(r, progress.failed(sent.place));
}

next_step read_path::on_repaired(pending_request& r, const ticket& sent,
                                 const replica_answer& a) {
  auto notify = [&](pending_request& x) {
    x.contested = x.contested || a.contested;
    auto& progress = x.as<pending_get>().progress;
    if (a.kind == answer_kind::durable)
      return act(x, progress.repaired(sent.place, a.bytes.str()));
    return act(x, a.code == errc::disk_full
                    ? progress.repair_refused(sent.place)
                    : progress.repair_failed(sent.place));
  };
  auto waiting = repairs_.finish(r, sent);
  auto result = notify(r);
  for (const auto& t : waiting) {
    auto* other = requests_.find(t);
    if (other != nullptr && other != &r && other->plan == t.plan
        && notify(*other) == next_step::finish)
      requests_.remove(t);
  }
  return result;
}

void read_path::record_latency(const pending_request& r,
                               core::home_set replicas) {
  // Only the first reads were sent at the start of the request.
  replicas &= r.as<pending_get>().asked_first;
  for (auto i : core::places_in(replicas))
    cx_.router.latencies().add_read(r.list[i], cx_.elapsed_us(r));
}

void read_path::succeed(pending_request& r) {
  const auto& progress = r.as<pending_get>().progress;
  if (r.contested && updates_.orders(r, progress.need())
      && !is_planted(cx_.config.planted, planted_bug::ignore_contested_read)) {
    for (const auto& t : take_joined(r))
      if (const auto* other = requests_.find(t)) {
        updates_.settle_get(*other);
        requests_.remove(t);
      }
    updates_.settle_get(r);
    return;
  }
  auto add_result = [&](client_answer& a) {
    a.answered = core::count(progress.answers());
    a.needed = progress.need().needed();
    if (progress.agreed_value() != nullptr)
      add_plain_result(cx_, r, a);
    else
      add_read_result(cx_, r, progress.merged(), a);
  };
  if (r.as<pending_get>().joined.empty())
    return add_result(cx_.responses.add(r));
  client_answer shared;
  add_result(shared);
  respond_all(r, std::move(shared));
}

void read_path::respond_all(pending_request& r, client_answer&& response) {
  for (const auto& t : take_joined(r))
    if (const auto* other = requests_.find(t)) {
      cx_.respond(*other, client_answer{response});
      requests_.remove(t);
    }
  cx_.respond(r, std::move(response));
}

std::vector<ticket> read_path::on_deadline(pending_request& r) {
  if (r.is<joined_get>()) {
    std::string text;
    const auto* leader = requests_.find(r.as<joined_get>().leader);
    if (leader != nullptr && leader->is<pending_get>()) {
      const auto& shared = leader->as<pending_get>().progress;
      text = cx_.planner.explain(r, shared.need(), shared.answers());
    }
    cx_.respond(r, error_response(errc::timed_out, std::move(text)));
    return {};
  }
  const auto& progress = r.as<pending_get>().progress;
  if (!progress.answered()) {
    cx_.respond(r, cx_.quorum_error(r, errc::timed_out, progress.need(),
                                    progress.answers()));
    record_latency(r, progress.awaited());
  }
  repairs_.abandon(r);
  return take_joined(r);
}

next_step read_path::replan(pending_request& r) {
  if (r.is<pending_get>()) {
    repairs_.abandon(r);
    // Only background repairs were left, and those may be dropped.
    if (r.as<pending_get>().progress.answered())
      return next_step::finish;
  }
  r.next_plan();
  r.held = {};
  if (const auto* need = cx_.planner.relocate(r))
    return read(r, *need);
  respond_all(r, replication_changed_error());
  return next_step::finish;
}

next_step read_path::hedge(pending_request& r) {
  return act(r, r.as<pending_get>().progress.slow());
}

void read_path::schedule_hedge(const pending_request& r) {
  hedge_budget_.ordinary();
  auto delay_us = cx_.config.hurry_us;
  for (auto i : core::places_in(r.as<pending_get>().asked_first))
    delay_us = std::max(delay_us, cx_.router.read_p99_us(r.list[i]));
  // After the configured hedging delay, the tick hedges every request.
  if (delay_us < cx_.config.patience_us)
    add_to_batch(hedges_[r.started_us + delay_us], r.own);
}

std::optional<uint64_t> read_path::next_hedge_us() const {
  if (hedges_.empty())
    return std::nullopt;
  return hedges_.begin()->first;
}

void read_path::hedge_due() {
  for (; !hedges_.empty(); hedges_.erase(hedges_.begin())) {
    auto& [due_us, gets] = *hedges_.begin();
    // Finished gets must not keep the timer running.
    while (!gets.empty() && !is_reading(requests_.find(gets.back())))
      gets.pop_back();
    if (!gets.empty() && due_us > cx_.now_us)
      break;
    for (const auto& t : gets) {
      auto* r = requests_.find(t);
      if (!is_reading(r) || !hedge_budget_.take())
        continue;
      auto action = r->as<pending_get>().progress.slow();
      if ((action.read | action.digest) != 0)
        ++cx_.node->worker.counters.extra_reads;
      if (act(*r, action) == next_step::finish)
        requests_.remove(t);
    }
    recycle(gets);
  }
}

} // namespace covey
