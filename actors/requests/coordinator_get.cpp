// The coordinator's gets.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/repair/purge.hpp"
#include "covey/core/versions/context_token.hpp"

#include <algorithm>

namespace covey {

namespace {

/// What a planted bug takes for the record.
core::record oldest_of(core::record r) {
  auto oldest = std::min_element(r.siblings.begin(), r.siblings.end(),
                                 [](const auto& x, const auto& y) {
                                   return x.stamp < y.stamp;
                                 });
  if (oldest != r.siblings.end())
    r.siblings.assign(1, core::sibling{*oldest});
  return r;
}

} // namespace

void coordinator_state::start_get(live_request r,
                                  const core::requirement& need) {
  ++node->worker.counters.gets;
  if (!join(*r))
    start_reading(std::move(r), need);
}

void coordinator_state::start_reading(live_request r,
                                      const core::requirement& need,
                                      std::vector<ticket> joined) {
  auto& get
    = r->kind.emplace<pending_get>(need, order_of(*r), r->keyspace->policy);
  get.joined = std::move(joined);
  auto down = unreachable_homes(*r);
  if (!need.possible(down)) {
    if (homes_may_come(*r)) {
      await_homes(std::move(r));
      return;
    }
    client_answer a;
    a.code = errc::unavailable;
    a.needed = need.needed();
    a.text = describe(*r, need, core::first_homes(r->home_count()) & ~down,
                      "reachable");
    answer_readers(*r, std::move(a));
    forget(std::move(r));
    return;
  }
  auto what = get.progress.start();
  get.asked_first = what.read | what.digest;
  if (get.asked_first != 0)
    expect_answers(*r);
  get_action(std::move(r), what);
}

void coordinator_state::get_action(live_request r,
                                   const core::get_core::action& what) {
  auto& progress = r->as<pending_get>().progress;
  for (uint8_t i = 0; i < r->home_count(); ++i) {
    if (core::contains(what.read | what.digest, i)) {
      auto op = op_for(*r, i, replica_read{}, asking);
      op.as<replica_read>().flushed = progress.need().overlaps_itself();
      if (core::contains(what.digest, i)) {
        op.as<replica_read>().digest_number = core::version_hash_number;
        op.as<replica_read>().digest_above = config.digest_above_bytes;
      }
      ask(*r, i, std::move(op));
    }
    if (core::contains(what.repair, i))
      repair(*r, i, !progress.answered());
  }
  if (what.answer || what.fail)
    note_unanswered(*r);
  if (what.answer) {
    answer_get(*r);
    refill(*r);
  }
  if (what.fail) {
    client_answer a;
    a.code = code_of_failed_read(*r, errc::quorum_not_met);
    a.answered = core::count(progress.answers());
    a.needed = progress.need().needed();
    a.text = describe(*r, progress.need(), progress.answers());
    answer_readers(*r, std::move(a));
  }
  if (progress.settled())
    forget(std::move(r));
}

void coordinator_state::answer_readers(request& r, client_answer a) {
  if (r.is<pending_get>())
    for (const auto& t : std::exchange(r.as<pending_get>().joined, {})) {
      live_request x{table_.find(t)};
      if (!x)
        continue;
      answer(*x, a);
      forget(std::move(x));
    }
  answer(r, std::move(a));
}

bool coordinator_state::out_of_room(const replica_answer& a) const {
  return a.code == errc::overloaded && !node->worker.answers->admits(1);
}

void coordinator_state::refuse_answer(live_request r, const replica_answer& a) {
  client_answer refused;
  refused.code = errc::overloaded;
  refused.text = a.text;
  answer_readers(*r, std::move(refused));
  forget(std::move(r));
}

errc coordinator_state::code_of_failed_read(const request& r, errc otherwise) {
  auto end = r.failures.begin() + r.home_count();
  auto overloaded = std::find(r.failures.begin(), end, errc::overloaded) != end;
  return overloaded ? errc::overloaded : otherwise;
}

void coordinator_state::get_answer(live_request r, const ticket& asked,
                                   replica_answer& a) {
  if (asked.purpose == repairing) {
    repair_answer(std::move(r), asked, a);
    return;
  }
  auto& get = r->as<pending_get>();
  auto& progress = get.progress;
  if ((get.asked_first & progress.awaited() & core::only(asked.place)) != 0
      && a.kind != answer_kind::failed)
    note_latency(r->list[asked.place], r->started_us);
  core::get_core::action what;
  if (a.kind == answer_kind::record) {
    r->held.absorb(std::move(a.charge));
    what = progress.record_from(asked.place, std::move(a.bytes));
  } else if (a.kind == answer_kind::digest) {
    what = progress.digest_from(asked.place, a.digest);
    if (what.read != 0)
      ++node->worker.counters.digest_misses;
  } else {
    if (progress.reading() && out_of_room(a)) {
      refuse_answer(std::move(r), a);
      return;
    }
    what = progress.failed(asked.place);
  }
  get_action(std::move(r), what);
}

void coordinator_state::expire_get(live_request r) {
  const auto& progress = r->as<pending_get>().progress;
  if (!progress.answered()) {
    client_answer a;
    a.code = errc::timed_out;
    a.answered = core::count(progress.answers());
    a.needed = progress.need().needed();
    a.text = describe(*r, progress.need(), progress.answers());
    answer(*r, std::move(a));
    note_unanswered(*r);
  }
  leave_repairs(*r);
  read_apart(*r);
  forget(std::move(r));
}

void coordinator_state::visible_values(
  const request& r, const core::record& rec, std::vector<std::string>& out,
  std::vector<uint64_t>& expires_at_ms) const {
  const auto* latest = r.latest_only ? core::latest_sibling(rec) : nullptr;
  auto now_ms = node->expired_us() / 1000;
  auto expires = false;
  for (const auto& s : rec.siblings)
    if ((latest == nullptr || &s == latest)
        && !core::is_dead(s, now_ms, r.keyspace->emptied_us)) {
      out.emplace_back(s.value);
      expires_at_ms.push_back(s.expires_at_ms);
      expires = expires || s.expires_at_ms != 0;
    }
  if (!expires)
    expires_at_ms.clear();
}

std::string coordinator_state::context_of(const request& r,
                                          const core::record& rec) const {
  return core::encode_token({rec.seen, rec.highest_stamp(),
                             recent(r, core::requests_of(rec), rec.seen)},
                            {node->token_key, r.keyspace->id, r.key});
}

void coordinator_state::fill_get_answer(const request& r,
                                        const core::record& rec,
                                        client_answer& a) const {
  if (config.planted == planted_bug::older_sibling)
    visible_values(r, oldest_of(rec), a.values, a.expires_at_ms);
  else
    visible_values(r, rec, a.values, a.expires_at_ms);
  if (r.records)
    a.entries.push_back(entry_of(r, rec));
  uint64_t bytes = 0;
  for (const auto& value : a.values)
    bytes += value.size();
  a.charge = {node->worker.answers, bytes};
  if (r.latest_only)
    a.version = core::key_version(rec, !a.values.empty());
  else
    a.context = context_of(r, rec);
}

void coordinator_state::answer_get(request& r) {
  auto& get = r.as<pending_get>();
  const auto& progress = get.progress;
  if (r.contested && orders_with_updates(r, progress.need())
      && config.planted != planted_bug::ignore_contested_read) {
    core::update_command read;
    read.kind = core::update_kind::read;
    for (const auto& t : std::exchange(get.joined, {}))
      if (live_request joined{table_.find(t)}) {
        submit_update(*joined, read);
        forget(std::move(joined));
      }
    submit_update(r, std::move(read));
    return;
  }
  client_answer a;
  a.answered = core::count(progress.answers());
  a.needed = progress.need().needed();
  fill_get_answer(r, progress.merged(), a);
  answer_readers(r, std::move(a));
}

} // namespace covey
