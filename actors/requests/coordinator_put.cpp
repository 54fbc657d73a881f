// The coordinator's puts: executed here, then replicated.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/versions/context_token.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Notes what the put's answer lets the client claim.
void claim(pending_put& put, const replica_answer& a) {
  put.stamp = a.stamp;
  auto rec = core::decode_record(a.bytes);
  // Alone in its record, the write has replaced all that the record knows: the
  // client may claim the same, which is short. Beside siblings that the client
  // has not seen, it may claim no more than its own dot.
  if (rec && rec->siblings.size() == 1 && rec->siblings.front().id == a.dot) {
    put.seen = rec->seen;
    put.seen_requests = std::move(rec->executed);
    return;
  }
  // A writer that goes on from its own last put alone has replaced its earlier
  // ones: their dots go first, this one never.
  put.seen.forget_oldest_singles(core::record::max_singles - 1);
  put.seen.add(a.dot);
  if (!rec)
    return;
  auto& seen = put.seen_requests;
  for (const auto& x : rec->executed)
    if (x.id == a.dot) {
      // This one is named, whichever is the oldest.
      if (seen.size() >= core::record::max_executed)
        seen.pop_back();
      seen.insert(std::upper_bound(seen.begin(), seen.end(), x, core::newer),
                  x);
    }
}

/// The shard here has flushed what it committed, or failed to.
void note_flushed(pending_put& put, uint8_t place, bool durable) {
  auto& progress = put.progress;
  if (!durable) {
    if (put.parked)
      progress.hint_failed(place);
    else
      progress.failed(place);
    return;
  }
  if (put.parked)
    progress.hinted(place);
  else
    progress.durable(place);
  for (uint8_t i = 0; i < core::put_core::max_homes; ++i)
    if (core::contains(put.absent, i))
      progress.kept(i);
}

} // namespace

void coordinator_state::start_put(live_request r, client_op& op,
                                  const core::requirement& need, bool parked) {
  if (r->plan == 0)
    ++node->worker.counters.puts;
  const auto* value = op.find<client_put>();
  auto token = core::decode_token(value != nullptr ? value->context : "",
                                  {node->token_key, r->keyspace->id, op.key});
  if (!token) {
    refuse(*r, op, errc::bad_context);
    forget(std::move(r));
    return;
  }
  auto& put = r->kind.emplace<pending_put>(need, is_strict(op, *r->keyspace),
                                           r->home_count());
  put.parked = parked;
  // Any other put becomes a sibling of a concurrent update.
  auto overwrites = (value != nullptr && value->replaces)
                    || r->keyspace->policy == core::conflict_policy::lww;
  if (overwrites && !op.as<client_write>().repeated && !op.is<client_restore>()
      && !parked)
    put.reorder_by_us = op.as<client_write>().begin_by_us != 0
                          ? op.as<client_write>().begin_by_us
                          : op.deadline_us;
  if (!plan_stand_ins(*r)) {
    if (homes_may_come(*r)) {
      r->kind.emplace<early_put>().op = std::move(op);
      await_homes(std::move(r));
      return;
    }
    client_answer a;
    a.code = errc::unavailable;
    a.text = describe(*r, need, put.progress.all() & ~unreachable_homes(*r),
                      "reachable");
    // A home that it was handed to before may yet execute it.
    a.maybe_written = r->maybe_written;
    answer(*r, std::move(a));
    forget(std::move(r));
    return;
  }
  auto self_place = parked ? *own_fallback(*r) : *own_place(*r);
  put.seen = token->seen;
  put.seen_requests = token->requests;
  auto execute = op_for(*r, self_place, replica_put{}, asking);
  if (value != nullptr) {
    auto& body = execute.as<replica_put>();
    body.value = value->value;
    body.tombstone = value->tombstone;
    body.expires_at_ms = value->expires_at_ms;
    body.seen = std::move(token->seen);
    body.seen_requests = std::move(token->requests);
    body.floor_stamp = token->stamp;
    body.asked_us = value->asked_us;
    body.repeated = r->maybe_written;
    body.replaces = value->replaces;
  } else {
    const auto& restore = op.as<client_restore>();
    execute.body = replica_restore{{}, restore.record, restore.revives};
  }
  execute.as<local_write>().request = op.as<client_write>().request;
  execute.as<local_write>().begin_by_us = op.as<client_write>().begin_by_us;
  execute.as<local_write>().parked = parked;
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (core::contains(put.absent, i))
      execute.as<local_write>().absent.push_back(view->at(r->list[i]).id);
  std::get<pending_put::executing>(put.phase).op = std::move(op);
  ask(*r, self_place, std::move(execute));
}

void coordinator_state::put_answer(live_request r, const ticket& asked,
                                   replica_answer& a) {
  auto& put = r->as<pending_put>();
  auto& progress = put.progress;
  auto durable = a.kind == answer_kind::durable;
  switch (asked.purpose) {
    case forwarding:
      // Of the time when others were to coordinate it.
      return;
    case hinting:
      if (durable)
        progress.hinted(asked.place);
      else
        progress.hint_failed(asked.place);
      break;
    case handing_on:
      put.handed_on &= ~core::only(asked.place);
      if (durable) {
        progress.durable(asked.place);
        note_durable(r->list[asked.place], r->started_us);
      } else if (auto* phase
                 = std::get_if<pending_put::replicating>(&put.phase);
                 phase != nullptr && !phase->record.empty()
                 && reachable(r->list[asked.place])) {
        // It may be well, and only its neighbour gone.
        write_to_one(*r, asked.place, phase->record);
      } else {
        progress.failed(asked.place);
      }
      break;
    case keeping:
      if (durable) {
        progress.kept(asked.place);
      } else {
        ++node->worker.counters.hints_dropped;
        progress.give_up(asked.place);
      }
      break;
    default:
      if (r->list[asked.place] != node->self) {
        if (durable) {
          progress.durable(asked.place);
          note_durable(r->list[asked.place], r->started_us);
          if (config.planted == planted_bug::lose_hand_on)
            for (uint8_t i = 0; i < r->home_count(); ++i)
              if (core::contains(put.handed_on, i))
                progress.give_up(i);
        } else {
          progress.failed(asked.place);
        }
      } else if (a.kind == answer_kind::committed) {
        if (!commit(*r, a)) {
          plan_anew(std::move(r));
          return;
        }
      } else if (durable || put.committed()) {
        note_flushed(put, asked.place, durable);
      } else {
        refused_here(std::move(r), a);
        return;
      }
  }
  go_on(std::move(r));
}

bool coordinator_state::commit(request& r, replica_answer& a) {
  auto& put = r.as<pending_put>();
  // From here on others may see it: the commit has succeeded.
  claim(put, a);
  if (a.executed)
    put.reorder_by_us = 0;
  auto& phase = put.phase.emplace<pending_put::replicating>();
  // What is parked goes on: its hints are for homes of any epoch.
  auto goes_on = put.parked || !is_outdated(r);
  if (goes_on)
    replicate(r, a.bytes);
  if (!put.progress.answered()) {
    phase.record = std::move(a.bytes);
    r.held.absorb(std::move(a.charge));
  }
  return goes_on;
}

void coordinator_state::refused_here(live_request r, replica_answer& a) {
  auto& put = r->as<pending_put>();
  // Nothing was written anywhere, and nobody waits for it any more.
  if (put.progress.answered()) {
    forget(std::move(r));
    return;
  }
  auto op = std::move(std::get<pending_put::executing>(put.phase).op);
  if (a.code == errc::disk_full && !op.as<client_write>().forwarded
      && !put.parked) {
    // It filled up since the put was taken: another home may coordinate it.
    start_forward(std::move(r), op);
    return;
  }
  if (a.code == errc::stale_epoch) {
    // The replica was told of the new epoch before this actor is.
    r->kind.emplace<early_put>().op = std::move(op);
    await_epoch(std::move(r));
    return;
  }
  client_answer failed;
  failed.code = a.code;
  failed.text = std::move(a.text);
  failed.maybe_written = r->maybe_written;
  answer(*r, std::move(failed));
  forget(std::move(r));
}

void coordinator_state::replicate(request& r, const std::string& bytes) {
  auto& progress = r.as<pending_put>().progress;
  core::home_set to = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    auto m = r.list[i];
    if (m == node->self || progress.stand_in_of(i) == core::put_core::here)
      continue;
    if (auto place = progress.stand_in_of(i); place < r.list.size) {
      if (r.list[place] == node->self)
        continue;
      auto hint = op_for(r, place, replica_hint{}, hinting);
      hint.as<missed_write>().hint_for = view->at(m).id;
      hint.deadline_us = owed_until();
      hint.as<replica_hint>().record = bytes;
      ask(r, place, std::move(hint));
    } else if (!reachable(m)) {
      progress.failed(i);
    } else {
      to |= core::only(i);
    }
  }
  write_to(r, to, bytes);
}

void coordinator_state::go_on(live_request r) {
  attend(*r);
  conclude(std::move(r));
}

void coordinator_state::conclude(live_request r) {
  using verdict = core::put_core::verdict;
  auto& put = r->as<pending_put>();
  auto& progress = put.progress;
  auto v = progress.judge();
  if (v == verdict::succeed && reorder_put(*r)) {
    linger(*r);
  } else if (v != verdict::wait) {
    client_answer a;
    a.answered = core::count(progress.counted());
    a.needed = progress.need().needed();
    if (v == verdict::succeed) {
      a.homes = progress.met_by_homes();
      a.context = core::encode_token(
        {put.seen, put.stamp,
         recent(*r, std::move(put.seen_requests), put.seen)},
        {node->token_key, r->keyspace->id, r->key});
    } else {
      a.code = errc::quorum_not_met;
      a.maybe_written = true;
      a.text = describe(*r, progress.need(), progress.counted());
    }
    answer(*r, std::move(a));
    linger(*r);
  }
  if (!progress.answered())
    return;
  // What stands in from now on is this home: it has the record.
  if (put.committed())
    std::get<pending_put::replicating>(put.phase).record = {};
  r->held = {};
  if (progress.settled())
    forget(std::move(r));
}

} // namespace covey
