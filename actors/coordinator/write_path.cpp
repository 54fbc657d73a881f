#include "covey/actors/coordinator/write_path.hpp"

#include "covey/actors/coordinator/read_results.hpp"
#include "covey/actors/coordinator/write_fanout.hpp"
#include "covey/core/leaderless/disk_reserve.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// A replica is slow once it takes this multiple of its mean write latency.
constexpr uint64_t slow_write_factor = 4;

/// A client that knows nothing of siblings has no use for a context. In a
/// mergeable keyspace, only a read tells which entries a client has seen.
bool returns_context(const pending_request& r) {
  return !r.latest_only && !r.keyspace->is_mergeable();
}

std::optional<core::token> decode_client_context(const path_context& cx,
                                                 const pending_request& r,
                                                 std::string_view context) {
  return core::decode_token(context,
                            {cx.node->token_key, r.keyspace->id, r.key});
}

/// What the client has seen once its write is committed.
core::token token_after_commit(const path_context& cx, const pending_request& r,
                               const replica_answer& a) {
  auto record = core::decode_record(a.bytes.view());
  // A write without siblings has replaced everything that the record has seen,
  // so the client gets that compact context. Otherwise it gains only its dot.
  if (record && record->siblings.size() == 1
      && record->siblings.front().id == a.dot)
    return {std::move(record->seen), a.stamp, std::move(record->executed)};
  const auto& write
    = std::get<pending_put::executing>(r.as<pending_put>().phase);
  // The context was validated before the write.
  auto result
    = decode_client_context(cx, r,
                            write.other ? write.other->context()
                                        : std::string_view{write.put.context})
        .value_or(core::token{});
  result.stamp = a.stamp;
  // The oldest dots belong to writes that this client has already replaced.
  result.seen.forget_oldest_singles(core::record::max_singles - 1);
  result.seen.add(a.dot);
  if (!record)
    return result;
  auto& seen = result.requests;
  for (const auto& x : record->executed)
    if (x.id == a.dot) {
      if (seen.size() >= core::record::max_executed)
        seen.pop_back();
      seen.insert(std::upper_bound(seen.begin(), seen.end(), x, core::newer),
                  x);
    }
  return result;
}

/// The client's operation, from a put that has not been committed.
std::unique_ptr<client_op> take_operation(pending_request& r) {
  auto& write = std::get<pending_put::executing>(r.as<pending_put>().phase);
  if (write.other != nullptr)
    return std::move(write.other);
  auto op = std::make_unique<client_op>();
  op->body = std::move(write.put);
  op->id = r.id;
  op->keyspace = r.keyspace->id;
  op->level = r.level;
  op->latest_only = r.latest_only;
  op->deadline_us = r.deadline_us;
  op->key = r.key;
  op->local = r.local;
  return op;
}

void count_local_flush(pending_put& put, uint8_t place, bool durable) {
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
  for (auto i : core::places_in(put.absent))
    progress.kept(i);
}

template <class Body>
Body& send_to_own_shard(path_context& cx, const pending_request& r,
                        const client_write& write) {
  const auto& put = r.as<pending_put>();
  auto& body
    = cx.send<Body>(r, *cx.router.own_place(r.list), op_purpose::request);
  body.request = write.request;
  body.begin_by_us = write.begin_by_us;
  body.parked = put.parked;
  for (auto i : core::places_in(put.absent))
    body.absent.push_back(cx.member(r, i).id);
  return body;
}

/// Queues `op` for the local shard. Consumes `token`, which is null without a
/// context.
void send_local_write(path_context& cx, const pending_request& r,
                      const client_op& op, core::token* token,
                      std::vector<std::string>&& records) {
  if (r.keyspace->is_mergeable()) {
    auto& edit = send_to_own_shard<replica_edit>(cx, r, op.as<client_write>());
    edit.form = form_of(op);
    edit.payload = op.is<client_put>()      ? op.as<client_put>().value
                   : op.is<client_mutate>() ? op.as<client_mutate>().command
                                            : op.as<client_restore>().record;
    if (const auto* value = op.find<value_write>())
      edit.expires_at_ms = value->expires_at_ms;
    edit.records = std::move(records);
    if (token != nullptr)
      edit.observed = std::move(token->seen);
    return;
  }
  if (const auto* restore = op.find<client_restore>()) {
    auto& body = send_to_own_shard<replica_restore>(cx, r, *restore);
    body.record = restore->record;
    body.revives = restore->revives;
    return;
  }
  const auto& value = op.as<client_put>();
  auto& body = send_to_own_shard<replica_put>(cx, r, value);
  body.value = value.value;
  body.asked_us = value.asked_us;
  body.expires_at_ms = value.expires_at_ms;
  body.tombstone = value.tombstone;
  body.repeated = r.maybe_written;
  body.replaces = value.replaces;
  if (token == nullptr)
    return;
  body.seen = std::move(token->seen);
  body.seen_requests = std::move(token->requests);
  body.floor_stamp = token->stamp;
}

/// A write that fails stays on the replicas with room. Reading it would then
/// use up the reserve of the others, so it is refused before it is stored.
std::optional<client_answer> refusal_for_full_replicas(path_context& cx,
                                                       pending_request& r) {
  const auto& put = r.as<pending_put>();
  auto counts_fallbacks
    = !put.progress.strict() && r.list.size > r.home_count();
  if (put.uses_reserve || counts_fallbacks)
    return std::nullopt;
  core::home_set full = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.list[i] != cx.node->self && cx.router.liveness().disk_full(r.list[i]))
      full |= core::only(i);
  if (full == 0 || put.progress.need().possible(full))
    return std::nullopt;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(full, i))
      r.failures[i] = errc::disk_full;
  auto text = cx.planner.explain(r, put.progress.need(),
                                 put.progress.all() & ~full, "with free space");
  return error_response(errc::disk_full,
                        text + "; delete data, free space or add a node",
                        r.maybe_written);
}

} // namespace

bool may_use_reserve(const node_context& node, const client_op& write) {
  return core::space_use_of_edit(*node.procedures, form_of(write),
                                 write.payload())
         != core::space_use::data;
}

next_step write_path::start(pending_request& r, client_op& op,
                            const core::requirement& need) {
  if (r.plan == 0)
    ++cx_.new_puts;
  return r.keyspace->is_mergeable() ? after_read(r, reader_.start(r, op, need))
                                    : execute(r, op, need, {});
}

next_step write_path::after_read(pending_request& r,
                                 std::optional<next_step> step) {
  if (step)
    return *step;
  auto read = std::move(r.as<reading_put>());
  r.failures.fill(errc::none);
  return execute(r, *read.op, read.progress.need(), std::move(read.records));
}

next_step write_path::execute(pending_request& r, client_op& op,
                              const core::requirement& need,
                              std::vector<std::string>&& records) {
  auto* value = op.find<client_put>();
  std::optional<core::token> token;
  if (auto context = op.context(); !context.empty()) {
    token = decode_client_context(cx_, r, context);
    if (!token) {
      cx_.responses.reject(r, errc::bad_context);
      return next_step::finish;
    }
  }
  auto& put = r.kind.emplace<pending_put>(
    need, is_strict(op.as<client_write>(), *r.keyspace), r.home_count());
  put.parked = !cx_.router.is_replica(r.list);
  put.uses_reserve = may_use_reserve(*cx_.node, op);
  if (cx_.router.any_disk_full())
    if (auto refusal = refusal_for_full_replicas(cx_, r)) {
      cx_.respond(r, std::move(*refusal));
      return next_step::finish;
    }
  // Any other put becomes a sibling of a concurrent update.
  if (value != nullptr && !value->repeated && !put.parked
      && !r.keyspace->is_mergeable()
      && (value->replaces || r.keyspace->policy == core::conflict_policy::lww))
    put.reorder_by_us
      = value->begin_by_us != 0 ? value->begin_by_us : op.deadline_us;
  if (!hints_.assign_fallbacks(r)) {
    if (cx_.router.expects_replica(r.list, cx_.now_us)) {
      r.kind = early_put{std::make_unique<client_op>(std::move(op))};
      return next_step::await_replicas;
    }
    auto reachable = put.progress.all() & ~cx_.router.unreachable(r.list);
    auto text = cx_.planner.explain(r, need, reachable, "reachable");
    cx_.respond(
      r, error_response(errc::unavailable, std::move(text), r.maybe_written));
    return next_step::finish;
  }
  send_local_write(cx_, r, op, token ? &*token : nullptr, std::move(records));
  auto& kept = std::get<pending_put::executing>(put.phase);
  if (value != nullptr)
    kept.put = std::move(*value);
  else
    kept.other = std::make_unique<client_op>(std::move(op));
  return next_step::wait;
}

next_step write_path::on_response(pending_request& r, const ticket& sent,
                                  replica_answer& a) {
  if (r.is<reading_put>())
    return after_read(r, reader_.on_response(r, sent, a));
  auto& progress = r.as<pending_put>().progress;
  auto durable = a.kind == answer_kind::durable;
  switch (sent.purpose) {
    case op_purpose::forward:
    case op_purpose::prior_read:
      // Sent before this node started to execute the write.
      return next_step::wait;
    case op_purpose::remote_hint:
      if (durable)
        progress.hinted(sent.place);
      else
        progress.hint_failed(sent.place);
      break;
    case op_purpose::local_hint:
      if (durable) {
        progress.kept(sent.place);
      } else {
        ++cx_.node->worker.counters.hints_dropped;
        progress.give_up(sent.place);
      }
      break;
    default:
      if (r.list[sent.place] == cx_.node->self)
        return on_local_response(r, sent.place, a);
      on_remote_response(r, sent, durable);
  }
  return proceed(r);
}

void write_path::on_remote_response(pending_request& r, const ticket& sent,
                                    bool durable) {
  auto& put = r.as<pending_put>();
  auto m = r.list[sent.place];
  auto relayed = sent.purpose == op_purpose::relay;
  if (relayed)
    put.relayed &= ~core::only(sent.place);
  if (durable) {
    put.progress.durable(sent.place);
    cx_.router.latencies().add_write(m, cx_.elapsed_us(r));
    if (!relayed && is_planted(cx_.config.planted, planted_bug::lose_relay))
      for (auto i : core::places_in(put.relayed))
        put.progress.give_up(i);
  } else if (relayed && !put.record().empty() && cx_.router.reachable(m)) {
    // Perhaps only the relay has failed.
    write_directly(cx_, r, sent.place);
  } else {
    put.progress.failed(sent.place);
  }
}

next_step write_path::on_local_response(pending_request& r, uint8_t place,
                                        replica_answer& a) {
  auto& put = r.as<pending_put>();
  if (a.kind == answer_kind::committed)
    return put.committed() ? next_step::wait : on_commit(r, a);
  auto durable = a.kind == answer_kind::durable;
  if (!durable && !put.committed())
    return on_local_refusal(r, a);
  count_local_flush(put, place, durable);
  return proceed(r);
}

next_step write_path::on_commit(pending_request& r, replica_answer& a) {
  auto& put = r.as<pending_put>();
  put.stamp = a.stamp;
  if (a.executed)
    put.reorder_by_us = 0;
  auto context = returns_context(r)
                   ? encode_context(cx_, r, token_after_commit(cx_, r, a))
                   : std::string{};
  auto& phase = put.phase.emplace<pending_put::replicating>();
  phase.record = std::move(a.bytes);
  if (!a.text.empty())
    phase.reply = std::move(a.text);
  if (!context.empty())
    phase.context = std::move(context);
  // The hints of a coordinating fallback are valid in any epoch.
  auto current = put.parked || !cx_.planner.is_outdated(r);
  if (current)
    replicate(r);
  if (put.progress.answered())
    phase.record = {};
  else
    r.held.absorb(std::move(a.charge));
  return current ? proceed(r) : next_step::replan;
}

next_step write_path::on_local_refusal(pending_request& r, replica_answer& a) {
  auto& put = r.as<pending_put>();
  // Nothing has been written anywhere.
  if (put.progress.answered())
    return next_step::finish;
  auto op = take_operation(r);
  auto may_forward = (a.code == errc::disk_full || a.code == errc::disk_lost)
                     && !put.parked && !op->as<client_write>().forwarded;
  if (may_forward || a.code == errc::stale_epoch) {
    r.kind = early_put{std::move(op)};
    return may_forward ? next_step::forward : next_step::await_epoch;
  }
  cx_.respond(r, error_response(a.code, std::move(a.text), r.maybe_written));
  return next_step::finish;
}

void write_path::replicate(pending_request& r) {
  auto& progress = r.as<pending_put>().progress;
  core::home_set targets = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    auto fallback = progress.fallback_of(i);
    if (r.list[i] == cx_.node->self || fallback == core::put_core::here)
      continue;
    if (fallback < r.list.size) {
      if (r.list[fallback] != cx_.node->self)
        hints_.send(r, i, fallback);
    } else if (cx_.router.reachable(r.list[i])) {
      targets |= core::only(i);
    } else {
      progress.failed(i);
    }
  }
  write_to_replicas(cx_, r, targets);
}

next_step write_path::proceed(pending_request& r) {
  if (r.as<pending_put>().progress.unattended() != 0)
    hints_.cover_missing(r);
  return conclude(r);
}

next_step write_path::conclude(pending_request& r) {
  using verdict = core::put_core::verdict;
  auto& put = r.as<pending_put>();
  auto& progress = put.progress;
  if (auto outcome = progress.judge(); outcome != verdict::wait)
    respond(r, outcome == verdict::succeed);
  if (!progress.answered())
    return next_step::wait;
  // Later hints are local and refer to the stored record.
  if (auto* phase = std::get_if<pending_put::replicating>(&put.phase))
    phase->record = {};
  if (r.held.bytes() != 0)
    r.held = {};
  return progress.settled() ? next_step::finish : next_step::wait;
}

void write_path::respond(pending_request& r, bool has_succeeded) {
  auto& put = r.as<pending_put>();
  const auto& progress = put.progress;
  if (!has_succeeded) {
    auto a = cx_.quorum_error(r, errc::quorum_not_met, progress.need(),
                              progress.counted());
    a.maybe_written = true;
    cx_.respond(r, std::move(a));
  } else if (!updates_.settle_put(r)) {
    auto& a = cx_.responses.add(r);
    a.answered = core::count(progress.counted());
    a.needed = progress.need().needed();
    a.homes = progress.met_by_homes();
    if (auto* phase = std::get_if<pending_put::replicating>(&put.phase)) {
      a.reply = std::move(phase->reply);
      a.context = std::move(phase->context);
    }
  }
  r.deadline_us = cx_.now_us + cx_.config.linger_us;
}

next_step write_path::on_earlier_ack(pending_request& r,
                                     core::member_index from) {
  auto& put = r.as<pending_put>();
  if (!put.committed())
    return next_step::wait;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.list[i] == from)
      put.progress.durable(i);
  return conclude(r);
}

next_step write_path::on_tick(pending_request& r) {
  auto& put = r.as<pending_put>();
  bypass_slow_relays(cx_, r);
  auto waited_us = cx_.elapsed_us(r);
  if (!put.committed() || waited_us < cx_.config.put_patience_us)
    return next_step::wait;
  // A replica that is always this slow is overloaded, and hints would add load.
  const auto& latencies = cx_.router.latencies();
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(put.progress.unsettled(), i)
        && r.list[i] != cx_.node->self
        && waited_us >= slow_write_factor * latencies.write_mean_us(r.list[i]))
      put.progress.slow(i);
  return proceed(r);
}

next_step write_path::on_deadline(pending_request& r) {
  if (r.is<reading_put>())
    return reader_.fail(r, errc::timed_out);
  auto& progress = r.as<pending_put>().progress;
  if (progress.answered()) {
    hints_.mark_unsettled(r);
    return next_step::finish;
  }
  auto a
    = cx_.quorum_error(r, errc::timed_out, progress.need(), progress.counted());
  a.maybe_written = true;
  cx_.respond(r, std::move(a));
  progress.close();
  r.deadline_us = cx_.now_us + cx_.config.linger_us;
  return conclude(r);
}

std::optional<next_step> write_path::replan(pending_request& r) {
  auto& put = r.as<pending_put>();
  // Hints are routed to the current replicas when they are replayed.
  if (put.parked)
    return next_step::wait;
  std::vector<core::member_index> holders;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(put.progress.acked(), i))
      holders.push_back(r.list[i]);
  auto answered = put.progress.answered();
  r.next_plan();
  put.absent = 0;
  const auto* need = cx_.planner.relocate(r);
  if (need == nullptr)
    return std::nullopt;
  put.progress = core::put_core{*need, put.progress.strict(), r.home_count()};
  if (answered)
    put.progress.close();
  put.relayed = 0;
  core::home_set targets = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    auto m = r.list[i];
    if (std::find(holders.begin(), holders.end(), m) != holders.end()) {
      put.progress.durable(i);
    } else if (m == cx_.node->self) {
      // Committed here; the flush is in flight.
    } else if (put.record().empty() || !cx_.router.reachable(m)) {
      put.progress.failed(i);
    } else {
      targets |= core::only(i);
    }
  }
  write_to_replicas(cx_, r, targets);
  return proceed(r);
}

} // namespace covey
