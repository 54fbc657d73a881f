#include "covey/core/linearizable/transactions/participant.hpp"

#include "covey/core/linearizable/pin_operations.hpp"
#include "covey/core/linearizable/watch_tokens.hpp"

#include <algorithm>

namespace covey::core {

namespace {

using step_type = transaction_step::kind;
using verdict_type = step_reply::kind;

step_reply reply_with_status(operation_status status, std::string text = {}) {
  return {verdict_type::done, {status, {}, std::move(text)}};
}

/// The step has had no effect, and its sender repeats it or gives up.
bool refuses_step(operation_status x) {
  return x == operation_status::locked || x == operation_status::deferred
         || x == operation_status::postponed
         || x == operation_status::storage_failed;
}

/// What a native transaction returns if a condition of another part fails.
std::optional<operation> gets_of(const operation& body) {
  const auto* x = std::get_if<transaction>(&body);
  if (x == nullptr || !x->writes())
    return std::nullopt;
  transaction result;
  std::copy_if(x->steps.begin(), x->steps.end(),
               std::back_inserter(result.steps), [](const key_step& step) {
                 return step.what == key_step::kind::get;
               });
  return result.steps.empty() ? std::nullopt
                              : std::optional<operation>{std::move(result)};
}

/// Moves the changes of `db` into `out`, so that they are not kept.
void take_effects(database& db, const partition_totals& before, intent& out) {
  for (const auto& [key, change] : db.changes().changes()) {
    append_effect(out.effects, key, change.value);
    if (db.context().feed.is_on() && !change.command.empty())
      out.commands.emplace_back(row_key::key_at(row_key::place_of_head(key)),
                                change.command);
  }
  db.changes().changes().clear();
  out.date_ms = db.context().now_ms;
  out.counter = db.totals().counter;
  out.added_keys = static_cast<int64_t>(db.totals().keys - before.keys);
  out.changes = db.notes().changes.take_encoded();
}

void limit_effects(operation_limits& limits) {
  limits.bytes_written
    = std::min(limits.bytes_written, participant::max_effect_bytes);
  limits.rows_written
    = std::min(limits.rows_written, participant::max_effect_rows);
}

/// Makes every run of a part see the same time and random numbers.
void follow_terms(const transaction_step& x, execution_context& context) {
  const auto& terms = x.replay.value();
  context.random = terms.random;
  if (terms.date_ms != 0) {
    context.now_ms = terms.date_ms;
    context.clock_doubt_ms = terms.clock_doubt_ms;
  }
  context.is_for_waiter = terms.waiter != 0;
  limit_effects(context.limits);
}

} // namespace

participant::participant(leader_rows& rows, retry_memory& retries,
                         body_runner run_body, uint64_t term, uint64_t now_ms,
                         raft::planted_bug planted)
  : rows_(rows), retries_(retries), run_body_(std::move(run_body)), term_(term),
    planted_(planted), intents_(rows, now_ms, planted) {}

void participant::run_body(const transaction_step& x, operation& body,
                           execution_context& context,
                           const std::function<void(database&)>& on_success,
                           step_reply& out) {
  if (!x.replay) {
    out.result = run_body_(body, context, on_success);
    return;
  }
  auto own = context;
  own.is_trial = x.what != step_type::prepare;
  std::optional<remote_calls> calls;
  if (is_valid(x.replay->known))
    own.remote = &calls.emplace(x.replay->known);
  const source_list sources{x.replay->sources.begin(), x.replay->sources.end()};
  auto& report = out.replay.emplace();
  report.date_ms = context.now_ms;
  report.clock_doubt_ms = context.clock_doubt_ms;
  rows_.notes().sources = &sources;
  out.result = run_body_(body, own, [&](database& db) {
    report.has_effects = !db.changes().changes().empty();
    if (intent discarded; own.is_trial)
      take_effects(db, rows_.totals(), discarded);
    on_success(db);
  });
  rows_.notes().sources = nullptr;
  rows_.notes().is_draining = false;
  if (calls)
    report.calls = calls->take_report();
}

void participant::note_waiter(uint64_t waiter,
                              const std::set<std::string>& places,
                              bool leaves_lines) {
  auto member = static_cast<uint32_t>(waiter);
  for (const auto& place : places)
    rows_.notes().awaited.add(row_key::key_at(place), member);
  // BLMOVE has waited in the line of its source, which was all that it needed.
  if (leaves_lines)
    rows_.notes().waiters.leave({member, static_cast<uint32_t>(waiter >> 32)});
}

step_reply
participant::evaluate(const transaction_step& x, operation& body,
                      execution_context& context,
                      std::set<std::string>& touched,
                      const std::function<void(database&)>& on_success) {
  auto& notes = rows_.notes();
  step_reply reply;
  notes.locks.collect(&touched);
  notes.has_left_range = false;
  auto was_readable = !rows_.stored().failed();
  // This is kept, so that a key that was seen to have expired stays deleted.
  rows_.atomically(context, [&](database& db) {
    std::string_view unused;
    if (context.meter != nullptr)
      context.meter->begin_operation();
    for (const auto& key : x.keys)
      db.find(key, unused);
    if (context.meter != nullptr)
      obey(context.meter->end_operation(), db);
    auto [status, text] = take_failure(db, rows_.stored(), was_readable);
    reply = reply_with_status(status, std::string{text});
  });
  if (notes.has_left_range)
    reply = {verdict_type::conflict};
  auto goes_on = [&reply] {
    return reply.what == verdict_type::done
           && reply.result.status == operation_status::ok;
  };
  if (auto gets = goes_on() ? gets_of(body) : std::nullopt) {
    reply.result = run_body_(*gets, context, [](const database&) {});
    if (goes_on())
      reply.gets = std::move(reply.result.bytes);
  }
  if (goes_on())
    run_body(x, body, context, on_success, reply);
  if (goes_on() && context.is_for_waiter)
    note_waiter(x.replay.value().waiter, touched, x.what == step_type::prepare);
  if (!notes.locks.collect(nullptr) && goes_on())
    return reply_with_status(
      operation_status::too_large,
      "a transaction across partitions can use at most "
        + std::to_string(key_locks::max_collected_keys) + " keys, or "
        + std::to_string(key_locks::max_collected_bytes >> 20)
        + " MB of keys, in one partition, so this one was not applied; split "
          "it");
  return reply;
}

step_reply participant::read(const transaction_step& x, operation& body,
                             execution_context& context) {
  std::set<std::string> touched;
  auto reply = evaluate(x, body, context, touched, [](const database&) {});
  if (auto& locks = rows_.notes().locks;
      reply.result.status == operation_status::locked
      && locks.should_reserve_all(x.keys.size()))
    for (const auto& key : x.keys)
      locks.reserve(row_key::place(context.slot_for(key), key));
  if (x.what != step_type::read || reply.what != verdict_type::done
      || reply.result.status != operation_status::ok)
    return reply;
  context.meter = nullptr;
  rows_.atomically(context, [&](database& db) {
    for (const auto& place : touched) {
      auto key = row_key::key_at(place);
      reply.tokens.push_back({std::string{key}, watch_token(db, term_, key)});
    }
    // A failed read would have ended the evaluation.
    if (auto [status, text] = take_failure(db, rows_.stored(), true);
        status != operation_status::ok)
      reply = reply_with_status(status, std::string{text});
  });
  return reply;
}

step_reply participant::prepare_body(const transaction_step& x, operation& body,
                                     execution_context& context, intent& out) {
  limit_effects(context.limits);
  std::set<std::string> touched;
  std::optional<partition_totals> after;
  auto reply = evaluate(x, body, context, touched, [&](database& db) {
    after = db.totals();
    take_effects(db, rows_.totals(), out);
  });
  if (after && after->generation != rows_.totals().generation)
    return reply_with_status(
      operation_status::invalid,
      "a transaction across partitions cannot flush a partition");
  // The part takes its version and its collection IDs now.
  if (after && !out.effects.empty()) {
    after->keys = rows_.totals().keys;
    rows_.set_totals(*after);
  }
  if (x.replay && out.effects.empty()
      && is_planted(planted_, raft::planted_bug::skip_read_locks))
    touched.clear();
  for (const auto& place : touched)
    if (!is_planted(planted_, raft::planted_bug::skip_absent_locks)
        || rows_.reader().get(
          row_key::head_at(rows_.totals().generation, place)))
      out.places.push_back(place);
  return reply;
}

step_reply participant::prepare_pin(const pin_request& x, intent& out,
                                    uint64_t now_ms) {
  if (is_planted(planted_, raft::planted_bug::pin_without_lock)) {
    rows_.pins().take(x.snapshot, rows_.totals(), now_ms);
    return {};
  }
  if (!rows_.notes().locks.drain(key_locks::drained::locks))
    return reply_with_status(operation_status::locked);
  out.places.emplace_back(key_locks::whole);
  out.snapshot = x.snapshot;
  return {verdict_type::done, rows_.pins().can_take(x.snapshot)
                                ? operation_result{}
                                : too_many_pins()};
}

step_reply participant::refuse_prepare(const part_id& id, bool may_wait) const {
  // Any part but the home keeps earlier parts locked while it waits. They would
  // spread a failure, and after a merge it could be waiting for one of them.
  auto waits = id.index == 0
               || (may_wait && !rows_.notes().locks.has_met_stuck_holder()
                   && !intents_.has_part_of(id.attempt));
  return waits ? reply_with_status(operation_status::locked)
               : step_reply{verdict_type::conflict};
}

std::optional<step_reply> participant::admit_locks(const transaction_step& x) {
  auto& locks = rows_.notes().locks;
  auto locks_all = x.replay && x.replay->locks_all;
  // A backup locks the partitions in no order, so only a part that holds
  // nothing may wait for it. The drain that a part has begun does not stop it.
  if (locks_all ? !locks.admits_any() : !locks.admits_prepare())
    return refuse_prepare(x.part.id, false);
  if (!locks.admits_new_locks()
      || (locks_all && !locks.drain(key_locks::drained::locks)))
    return refuse_prepare(x.part.id, x.may_wait);
  return std::nullopt;
}

step_reply participant::prepare_again(transaction_step& x, operation& body,
                                      execution_context& context) {
  // A home that is gone has been aborted, and other parts may know that.
  const auto* old = intents_.find(x.part.id);
  if (old == nullptr || old->is_committed())
    return {verdict_type::conflict};
  intent prepared{old->header, x.patience_ms};
  auto reply = prepare_body(x, body, context, prepared);
  // It would wait while it holds locks in this partition and in later ones.
  if (reply.result.status == operation_status::locked
      || reply.result.status == operation_status::deferred)
    return {verdict_type::conflict};
  if (reply.what == verdict_type::done && !refuses_step(reply.result.status))
    intents_.replace(std::move(prepared));
  return reply;
}

step_reply participant::prepare(transaction_step& x, operation& body,
                                execution_context& context, uint64_t now_ms) {
  if (x.replay && x.replay->replaces)
    return prepare_again(x, body, context);
  if (auto known
      = x.request ? retries_.find_request(x.request) : std::nullopt) {
    byte_reader in{*known};
    return {verdict_type::known, read_result(in)};
  }
  if (intents_.is_full() || intents_.find(x.part.id) != nullptr)
    return {verdict_type::conflict};
  const auto* pin = std::get_if<pin_request>(&body);
  if (auto refusal = pin == nullptr ? admit_locks(x) : std::nullopt)
    return std::move(*refusal);
  intent prepared{std::move(x.part), x.patience_ms};
  if (x.replay && x.replay->locks_all)
    prepared.places.emplace_back(key_locks::whole);
  auto reply = pin != nullptr ? prepare_pin(*pin, prepared, now_ms)
                              : prepare_body(x, body, context, prepared);
  if (reply.result.status == operation_status::locked)
    return refuse_prepare(prepared.header.id, x.may_wait);
  if (reply.what == verdict_type::done && !refuses_step(reply.result.status)
      && !(std::holds_alternative<command_list>(body) && reply.fails_watch()))
    intents_.add(std::move(prepared), now_ms);
  return reply;
}

step_reply participant::use_pin(const pin_request& x, uint64_t now_ms) {
  if (!rows_.notes().locks.admits_any())
    return reply_with_status(operation_status::locked);
  if (x.action == snapshot_action::release_all)
    rows_.pins().release(x.snapshot);
  else if (!rows_.pins().use(x.snapshot, now_ms))
    return {verdict_type::done, missing_pin()};
  return {};
}

step_reply participant::decide(transaction_step& x,
                               const execution_context& context,
                               uint64_t now_ms) {
  const auto* record = intents_.find(x.part.id);
  if (record == nullptr || record->is_committed())
    return {record == nullptr ? verdict_type::aborted
                              : verdict_type::committed};
  if (x.request)
    retries_.remember_request(x.request, std::move(x.body));
  if (is_planted(planted_, raft::planted_bug::forget_commit_early))
    x.part.others.clear();
  if (x.commits)
    intents_.commit(x.part.id, std::move(x.part.others), context, now_ms);
  else
    intents_.abort(x.part.id);
  return {verdict_type::committed};
}

step_reply participant::run_step(transaction_step& x,
                                 execution_context& context, uint64_t now_ms) {
  const auto* found = intents_.find(x.part.id);
  auto is_committed = found != nullptr && found->is_committed();
  switch (x.what) {
    case step_type::decide:
      return decide(x, context, now_ms);
    case step_type::inquire:
      if (x.patience_ms != 0)
        intents_.renew(x.part.id, now_ms);
      return {found == nullptr ? verdict_type::aborted
              : is_committed   ? verdict_type::committed
                               : verdict_type::pending};
    case step_type::finish:
      if (found != nullptr && !is_committed && x.commits)
        intents_.commit(x.part.id, {}, context, now_ms);
      else if (!is_committed)
        intents_.abort(x.part.id);
      return {};
    case step_type::forget:
      if (is_committed)
        intents_.remove(x.part.id);
      return {};
    default:
      break;
  }
  auto body = decode_operation(std::exchange(x.body, {}));
  const auto* pin = body ? std::get_if<pin_request>(&*body) : nullptr;
  if (pin != nullptr
      && (x.range != partition_bounds{context.first_slot, context.end_slot}
          || context.is_changing_range()))
    return {verdict_type::conflict};
  context.limits.bytes_returned
    = std::min<size_t>(context.limits.bytes_returned, x.max_result_bytes);
  if (x.replay)
    follow_terms(x, context);
  if (body && x.what == step_type::prepare)
    return prepare(x, *body, context, now_ms);
  if (pin != nullptr)
    return x.what == step_type::use_pin ? use_pin(*pin, now_ms) : step_reply{};
  return body ? read(x, *body, context)
              : reply_with_status(operation_status::invalid,
                                  "malformed operation");
}

operation_result participant::run(transaction_step x, execution_context context,
                                  uint64_t now_ms) {
  // An intent that was not loaded must not count as aborted or as applied.
  if (rows_.is_damaged() || rows_.reader().failed())
    return {
      operation_status::storage_failed, {}, std::string{damaged_rows_text}};
  rows_.notes().locks.timeouts() = lock_timeouts{context.round_trip_ms};
  auto holder
    = x.replay && x.replay->replaces ? intents_.holder_of(x.part.id) : 0;
  auto this_try
    = rows_.notes().locks.begin_step(x.age_ms, x.max_wait_ms, holder);
  auto reply = this_try != key_locks::step_try::too_late
                 ? run_step(x, context, now_ms)
                 : step_reply{verdict_type::conflict};
  if (reply.replay)
    reply.replay->has_waited = this_try == key_locks::step_try::repeated;
  if (refuses_step(reply.result.status))
    return std::move(reply.result);
  return {operation_status::ok, {}, encode(reply)};
}

} // namespace covey::core
