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
  ++cx_.node->worker.counters.gets;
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
  auto& get = r.kind.emplace<pending_get>(
    need, cx_.router.rank(r.list), r.keyspace->policy, std::move(reused));
  get.joined = std::move(joined);
  if (auto down = cx_.router.unreachable(r.list); !need.possible(down)) {
    if (cx_.router.expects_replica(r.list, cx_.now_us))
      return next_step::await_replicas;
    auto reachable = core::first_homes(r.home_count()) & ~down;
    auto a = error_response(
      errc::unavailable, cx_.planner.explain(r, need, reachable, "reachable"));
    a.needed = need.needed();
    respond_all(r, std::move(a));
    return next_step::finish;
  }
  auto action = get.progress.start();
  get.asked_first = action.read | action.digest;
  if (get.asked_first != 0)
    schedule_hedge(r);
  return act(r, action);
}

next_step read_path::act(pending_request& r,
                         const core::get_core::action& action) {
  auto& progress = r.as<pending_get>().progress;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (core::contains(action.read | action.digest, i)) {
      replica_read body;
      body.flushed = progress.need().overlaps_itself();
      if (core::contains(action.digest, i)) {
        body.digest_number = core::version_hash_number;
        body.digest_above = cx_.config.digest_above_bytes;
      }
      cx_.send(r, i, op_purpose::request, body);
    }
    if (core::contains(action.repair, i))
      repairs_.repair(r, i, !progress.answered());
  }
  // Replicas that are still silent have taken at least this long.
  if (action.answer || action.fail)
    record_latency(r, progress.awaited());
  if (action.answer) {
    succeed(r);
    repairs_.refill(r);
  }
  if (action.fail)
    respond_all(r, cx_.quorum_error(r, read_error_code(r, errc::quorum_not_met),
                                    progress.need(), progress.answers()));
  return progress.settled() ? next_step::finish : next_step::wait;
}

next_step read_path::act_on_read(pending_request& r,
                                 const core::get_core::action& action) {
  constexpr size_t max_spare = 1024;
  auto step = act(r, action);
  if (step == next_step::finish && spare_.size() < max_spare)
    spare_.push_back(r.as<pending_get>().progress.release());
  return step;
}

next_step read_path::on_response(pending_request& r, const ticket& sent,
                                 replica_answer& a) {
  if (sent.purpose == op_purpose::repair)
    return on_repaired(r, sent, a);
  auto& progress = r.as<pending_get>().progress;
  if (a.kind != answer_kind::failed)
    record_latency(r, progress.awaited() & core::only(sent.place));
  if (a.kind == answer_kind::record) {
    r.held.absorb(std::move(a.charge));
    return act_on_read(r, progress.record_from(sent.place, std::move(a.bytes)));
  }
  if (a.kind == answer_kind::digest) {
    auto action = progress.digest_from(sent.place, a.digest);
    if (action.read != 0)
      ++cx_.node->worker.counters.digest_misses;
    return act_on_read(r, action);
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
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(replicas, i))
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
  client_answer a;
  a.answered = core::count(progress.answers());
  a.needed = progress.need().needed();
  add_read_result(cx_, r, progress.merged(), a);
  respond_all(r, std::move(a));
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
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(r.as<pending_get>().asked_first, i))
      delay_us
        = std::max(delay_us, cx_.router.latencies().read_p99_us(r.list[i]));
  // After the configured hedging delay, the tick hedges every request.
  if (delay_us < cx_.config.patience_us)
    hedges_.emplace(r.started_us + delay_us, r.own.pack());
}

std::optional<uint64_t> read_path::next_hedge_us() const {
  if (hedges_.empty())
    return std::nullopt;
  return hedges_.top().first;
}

void read_path::hedge_due() {
  while (!hedges_.empty()) {
    auto t = ticket::unpack(hedges_.top().second);
    auto* r = requests_.find(t);
    if (is_reading(r) && hedges_.top().first > cx_.now_us)
      break;
    hedges_.pop();
    if (!is_reading(r) || !hedge_budget_.take())
      continue;
    auto action = r->as<pending_get>().progress.slow();
    if ((action.read | action.digest) != 0)
      ++cx_.node->worker.counters.extra_reads;
    if (act(*r, action) == next_step::finish)
      requests_.remove(t);
  }
}

} // namespace covey
