#include "covey/core/linearizable/operation_runner.hpp"

#include "covey/core/linearizable/failed_calls.hpp"
#include "covey/core/linearizable/feed_operations.hpp"
#include "covey/core/linearizable/mark_operations.hpp"
#include "covey/core/linearizable/native_operations.hpp"
#include "covey/core/linearizable/page_reader.hpp"
#include "covey/core/linearizable/pin_operations.hpp"
#include "covey/core/linearizable/watch_tokens.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr size_t min_restored_value_bytes = 2 << 20;

/// Of the operations whose memory a runner keeps.
constexpr size_t max_reused_bytes = 4 << 10;
constexpr size_t max_decoded_bytes = 256 << 10;
/// Parsing this much of an operation counts as one unit of work.
constexpr size_t operation_bytes_per_unit = 256;

size_t written_bytes(database& db) {
  size_t result = 0;
  for (const auto& [key, change] : db.changes().changes())
    result += key.size() + (change.value ? change.value->size() : 0);
  return result;
}

waiter_order::waiter waiter_of(const command_list& x) {
  return {static_cast<uint32_t>(x.waiter),
          static_cast<uint32_t>(x.waiter >> 32)};
}

void join_lines(database& db, const command_list& x) {
  const auto& request = db.events().blocks.front();
  std::vector<waiter_order::line_id> lines;
  for (const auto& key : request.keys) {
    db.notes().awaited.add(key, waiter_of(x).member);
    lines.push_back(waiter_order::line_of(key, request.queue));
  }
  if (request.queue.empty())
    return;
  db.notes().waiters.note_boot(waiter_of(x).member, db.context().sender_boot);
  db.notes().waiters.join(waiter_of(x), std::move(lines));
}

/// For a blocking command that has succeeded, in place of the wake notices that
/// its take would cause.
served_queue call_next_waiters(database& db, uint32_t member,
                               operation_events& out) {
  auto& notes = db.notes();
  const auto& take = notes.takes.front();
  auto& wakes = db.events().wakes;
  wakes.erase(std::remove_if(wakes.begin(), wakes.end(),
                             [&take](const wake_notice& x) {
                               return x.key == take.key;
                             }),
              wakes.end());
  if (take.remaining > 0)
    for (auto other : notes.awaited.take(take.key))
      if (other != member)
        out.wakes.push_back({other, take.key});
  notes.awaited.add(take.key, member);
  return {take.key, notes.waiters.call_next(take.line, member, take.remaining)};
}

/// Moves the events of a successful operation of `x` to `out`. Returns the size
/// of its messages.
size_t take_events(database& db, const command_list& x, operation_events& out) {
  auto& events = db.events();
  auto& awaited = db.notes().awaited;
  // An attempt that finds nothing wakes no one, or two would wake each other.
  if (x.mode == command_mode::blocking && !events.blocks.empty()) {
    join_lines(db, x);
    out.blocks = std::move(events.blocks);
    return 0;
  }
  if (x.mode == command_mode::blocking) {
    db.notes().waiters.leave(waiter_of(x));
    if (const auto& takes = db.notes().takes;
        !takes.empty() && db.notes().waiters.length(takes.front().line) > 0
        && db.context().features.has(feature::served_queues))
      out.served = call_next_waiters(db, waiter_of(x).member, out);
  }
  for (const auto& change : events.wakes)
    for (auto member : awaited.take(change.key))
      out.wakes.push_back({member, change.key});
  size_t bytes = 0;
  for (auto& message : events.messages) {
    bytes += message.channel.size() + message.payload.size();
    out.messages.push_back(std::move(message));
  }
  return bytes;
}

std::string encode_if_any(const operation_events& x) {
  return x.empty() ? std::string{} : encode(x);
}

/// The pin that the operation uses, or 0.
uint64_t snapshot_of(const operation& x) {
  if (const auto* page = std::get_if<page_request>(&x))
    return page->snapshot;
  if (const auto* range = std::get_if<range_request>(&x))
    return range->page.snapshot;
  if (const auto* feed = std::get_if<feed_request>(&x))
    return feed->snapshot;
  const auto* pin = std::get_if<pin_request>(&x);
  return pin != nullptr ? pin->snapshot : 0;
}

/// The argument has not counted in the size of the request.
void count_shared_argument(database& db, const argument_list& line) {
  if (auto* meter = db.context().meter)
    obey(meter->count(line[1].size()), db);
}

bool has_empty_command(const command_list& x) {
  return std::any_of(x.commands.begin(), x.commands.end(),
                     std::mem_fn(&std::vector<std::string>::empty));
}

/// Decoding copies the arguments, which an event loop must not do if they are
/// large.
bool must_postpone(work_meter& meter, size_t encoded_bytes) {
  constexpr size_t max_copied_bytes = 8 << 20;
  if (encoded_bytes <= max_copied_bytes)
    return false;
  meter.begin_operation();
  meter.hold(encoded_bytes);
  return meter.end_operation() == work_meter::verdict::postpone;
}

} // namespace

void operation_runner::read_clock() {
  auto now_us = options_.now_us();
  timer.add(now_us - std::exchange(clock_us_, now_us),
            untimed_units_ - earlier_units_ >= max_untimed_units());
  untimed_units_ = 0;
}

void operation_runner::limit_result(database& db, size_t bytes) const {
  const auto& limits = db.context().limits;
  // A script that moves the backlog of a queue may also return it.
  if (bytes > limits.bytes_returned && bytes > written_bytes(db)
      && !is_planted(options_.planted,
                     raft::planted_bug::keep_effects_at_limit))
    db.fail(operation_status::too_large, reply_too_large_text(limits));
}

void operation_runner::defer_if_overtaking(database& db,
                                           const command_list& x) const {
  auto& notes = db.notes();
  // Such a client is in no line, and would wait behind all that are.
  if (db.context().is_for_waiter)
    notes.takes.clear();
  for (const auto& take : notes.takes)
    if (!notes.waiters.admits(waiter_of(x), take.line, take.remaining,
                              now_ms()))
      db.fail(operation_status::deferred, {});
  if (x.mode != command_mode::blocking)
    notes.takes.clear();
}

/// `run` appends the encoded result to `out.bytes`, where the text of a failure
/// replaces it. `on_success` is called after all limits have been checked, and
/// only if the changes are kept.
template <class Run, class Then>
void operation_runner::run_into(operation_result& out,
                                execution_context& context, Run run,
                                Then on_success) {
  auto start = out.bytes.size();
  auto* meter = context.meter;
  context.random = hash64({}, context.random);
  auto was_readable = !rows_.stored().failed();
  rows_.atomically(context, [&](database& db) {
    auto counter = db.totals().counter;
    if (meter != nullptr)
      meter->begin_operation();
    run(db);
    if (meter != nullptr)
      obey(meter->end_operation(), db);
    limit_result(db, out.bytes.size() - start);
    auto must_defer = rows_.plain_reads.must_defer(db);
    if (must_defer)
      db.fail(operation_status::deferred, {});
    out.status = db.status();
    if (out.status != operation_status::ok) {
      auto [status, text] = take_failure(db, rows_.stored(), was_readable);
      out.status = must_defer ? operation_status::deferred : status;
      out.bytes.erase(start).append(must_defer ? "" : text);
      return;
    }
    if (db.totals().counter != counter)
      out.version = {context.era, db.totals().counter};
    on_success(db);
  });
  untimed_units_ += meter != nullptr ? meter->units() : max_untimed_units();
  if (context.split.limits.is_automatic)
    owner_.note_command();
}

/// `run` returns the encoded result.
template <class Run, class Then>
operation_result operation_runner::run_atomically(execution_context& context,
                                                  Run run, Then on_success) {
  operation_result result;
  run_into(
    result, context,
    [&](database& db) {
      result.bytes = run(db);
    },
    on_success);
  if (is_planted(options_.planted, raft::planted_bug::keep_effects_at_limit)
      && result.status == operation_status::ok
      && result.bytes.size() > context.limits.bytes_returned)
    return {
      operation_status::too_large, {}, reply_too_large_text(context.limits)};
  return result;
}

template <class Run>
operation_result operation_runner::run_atomically(execution_context& context,
                                                  Run run) {
  return run_atomically(context, std::move(run), [](const database&) {});
}

void operation_runner::call(database& db, command_list& x, size_t index,
                            std::string& replies) const {
  auto& line = x.commands[index];
  if (x.references.empty() || x.references[index] == 0)
    return options_.procedures->call_on_rows(db, line, replies);
  auto& shared = x.commands[x.references[index] - 1][1];
  line[1].swap(shared);
  count_shared_argument(db, line);
  options_.procedures->call_on_rows(db, line, replies);
  line[1].swap(shared);
}

std::string operation_runner::run_atomic(database& db, command_list& x) const {
  db.hides_private_key = true;
  std::string replies;
  size_t count = 0;
  auto count_reply = [&] {
    ++count;
    // An early check bounds the memory.
    limit_result(db, replies.size());
    if (auto* meter = db.context().meter)
      obey(meter->hold(replies.size()), db);
  };
  if (!x.watched.empty())
    require_pending_writes(db);
  for (const auto& watched : x.watched) {
    if (x.mode == command_mode::watch) {
      append_bulk(watch_token(db, term_, watched.key), replies);
      count_reply();
    } else if (!is_unchanged(db, term_, watched)) {
      return encode(reply{});
    }
  }
  for (size_t i = 0;
       i < x.commands.size() && db.status() == operation_status::ok; ++i) {
    call(db, x, i, replies);
    count_reply();
  }
  defer_if_overtaking(db, x);
  return encode_array(count, replies);
}

void operation_runner::call_in_pipeline(database& db, std::string& replies) {
  db.hides_private_key = true;
  if (line_.front() != block_call)
    options_.procedures->call_on_rows(db, line_, replies);
  else if (line_.size() == 2 && decode_into(commands_, line_[1])
           && commands_.mode == command_mode::atomic
           && !has_empty_command(commands_))
    replies += run_atomic(db, commands_);
  else
    db.fail(operation_status::invalid, "malformed operation");
}

void operation_runner::run_pipeline(execution_context& context,
                                    operation_result& out) {
  command_list x;
  x.waiter = pipeline_.waiter();
  auto& replies = out.bytes;
  replies.clear();
  out.events.clear();
  append_array_header(pipeline_.size(), replies);
  auto header_bytes = replies.size();
  operation_events events;
  size_t event_bytes = 0;
  size_t count = 0;
  for (; count < pipeline_.size()
         && (count == 0 || !must_stop(replies.size() + event_bytes));
       ++count) {
    auto start = replies.size();
    auto& has_left_range = rows_.notes().has_left_range;
    has_left_range = false;
    pipeline_.copy_command(count, line_);
    timer.begin_call(count);
    run_into(
      out, context,
      [&](database& db) {
        if (pipeline_.is_reference(count))
          count_shared_argument(db, line_);
        call_in_pipeline(db, replies);
        limit_result(db, replies.size() - start);
        if (!db.notes().takes.empty())
          defer_if_overtaking(db, x);
      },
      [&](database& db) {
        if (!db.events().empty())
          event_bytes += take_events(db, x, events);
      });
    if (out.status == operation_status::ok)
      continue;
    auto text = replies.substr(start);
    replies.resize(start);
    if (out.status == operation_status::lacks_source
        || (out.status == operation_status::deferred
            && x.waiter == shared_reads))
      break;
    auto runs_later = out.status == operation_status::postponed
                      || out.status == operation_status::deferred
                      || out.status == operation_status::locked
                      || out.status == operation_status::leaves_partition;
    if (runs_later && count == 0) {
      out = {out.status, {}, std::move(text)};
      return;
    }
    // The request was routed by its first command, so the next request will be
    // routed by this one.
    if ((runs_later || (has_left_range && count > 0 && context.split.may_split))
        && !is_planted(options_.planted,
                       raft::planted_bug::overtake_refused_command))
      break;
    append_failure(failure_of(out.status, text), replies);
  }
  if (count < pipeline_.size())
    replies
      = encode_array(count, std::string_view{replies}.substr(header_bytes));
  out.status = operation_status::ok;
  out.version = {};
  if (!events.empty())
    out.events = encode(events);
}

operation_result operation_runner::run_page(const operation& x,
                                            execution_context context) {
  // A page has its own size, and whatever is stored must fit into one.
  context.limits.bytes_returned = SIZE_MAX;
  auto read = [&x](database& db) {
    if (const auto* count = std::get_if<count_request>(&x))
      return encode(count_page(db, count->page));
    const auto* range = std::get_if<range_request>(&x);
    return encode(range != nullptr ? read_range(db, *range)
                                   : read_page(db, std::get<page_request>(x)));
  };
  auto snapshot = snapshot_of(x);
  context.obeys_locks
    = snapshot == 0
      && !is_planted(options_.planted, raft::planted_bug::scan_past_locks);
  if (snapshot == 0)
    return run_atomically(context, read);
  auto totals = rows_.pins().use(snapshot, now_ms());
  if (!totals)
    return missing_pin();
  context.may_expire = false;
  if (context.meter != nullptr)
    context.meter->begin_operation();
  auto was_readable = !rows_.stored().failed();
  pinned_rows rows{rows_.reader(), snapshot};
  database db{rows, *totals, context, rows_.notes()};
  auto page = read(db);
  if (context.meter != nullptr)
    obey(context.meter->end_operation(), db);
  if (db.status() == operation_status::ok)
    return {operation_status::ok, {}, std::move(page)};
  auto [status, text] = take_failure(db, rows_.stored(), was_readable);
  return {status, {}, std::string{text}};
}

operation_result operation_runner::run_feed(const feed_request& x,
                                            execution_context context) {
  // Whatever is recorded must fit into a page.
  context.limits.bytes_returned = SIZE_MAX;
  return run_atomically(context, [&](database& db) {
    return encode(run_feed_request(db, rows_, x, now_ms()));
  });
}

operation_result
operation_runner::run_part(operation& x, execution_context& context,
                           const std::function<void(database&)>& on_success) {
  auto* list = std::get_if<command_list>(&x);
  auto* steps = std::get_if<transaction>(&x);
  if (list != nullptr ? has_empty_command(*list) : steps == nullptr)
    return {operation_status::invalid, {}, "malformed operation"};
  operation_events events;
  auto result = run_atomically(
    context,
    [&](database& db) {
      return list != nullptr ? run_atomic(db, *list)
                             : encode(run_transaction(db, std::move(*steps)));
    },
    [&](database& db) {
      if (list != nullptr)
        take_events(db, *list, events);
      if (context.is_for_waiter)
        events.blocks = std::move(db.events().blocks);
      // The transaction may still be aborted, and its wake-ups with it.
      for (const auto& wake : events.wakes)
        db.notes().awaited.add(wake.key, wake.member);
      on_success(db);
    });
  result.events = encode_if_any(events);
  return result;
}

operation_result operation_runner::run_commands(command_list& x,
                                                execution_context& context) {
  timer.begin_call(0);
  operation_events events;
  auto keyspace_ttl_ms = context.default_ttl_ms;
  if (x.default_ttl_ms != 0)
    context.default_ttl_ms = x.default_ttl_ms;
  auto result = run_atomically(
    context,
    [&](database& db) {
      return run_atomic(db, x);
    },
    [&](database& db) {
      take_events(db, x, events);
    });
  context.default_ttl_ms = keyspace_ttl_ms;
  result.events = encode_if_any(events);
  return result;
}

bool operation_runner::run_encoded(std::string_view bytes,
                                   execution_context& context,
                                   operation_result& out) {
  untimed_units_ += bytes.size() / operation_bytes_per_unit;
  if (!is_command_list(bytes)) {
    timer.begin_call(0);
    auto x = decode_operation(bytes);
    if (x)
      out = run_operation(std::move(*x), context);
    return x.has_value();
  }
  if (context.meter != nullptr && must_postpone(*context.meter, bytes.size())) {
    out = {operation_status::postponed, {}, {}};
    return true;
  }
  auto is_valid = true;
  if (pipeline_.decode(bytes)) {
    rows_.notes().sources = &pipeline_.sources();
    run_pipeline(context, out);
    rows_.notes().sources = nullptr;
  } else if (decode_into(commands_, bytes) && !has_empty_command(commands_)) {
    out = run_commands(commands_, context);
  } else {
    is_valid = false;
  }
  decoded_bytes_ += bytes.size();
  if (bytes.size() > max_reused_bytes || decoded_bytes_ > max_decoded_bytes) {
    commands_ = {};
    pipeline_ = {};
    line_ = argument_list{};
    decoded_bytes_ = 0;
  }
  return is_valid;
}

operation_result operation_runner::run_operation(operation x,
                                                 execution_context& context) {
  if (auto* steps = std::get_if<transaction>(&x))
    return run_atomically(context, [steps](database& db) {
      return encode(run_transaction(db, std::move(*steps)));
    });
  // The meter does not see all work of the other operations.
  untimed_units_ += max_untimed_units();
  // The pin of a backup is taken when its lock on the partition ends.
  if (snapshot_of(x) != 0 && !rows_.notes().locks.admits_any())
    return {operation_status::locked, {}, {}};
  if (std::holds_alternative<page_request>(x)
      || std::holds_alternative<range_request>(x)
      || std::holds_alternative<count_request>(x))
    return run_page(x, context);
  if (const auto* feed = std::get_if<feed_request>(&x))
    return run_feed(*feed, context);
  if (std::holds_alternative<transaction_step>(x)
      || std::holds_alternative<export_request>(x)
      || std::holds_alternative<import_request>(x))
    return owner_.run_step(std::move(x), context);
  context.random = hash64({}, context.random);
  auto own = context;
  // A record of a DynamoDB stream has two items, and must be restorable.
  if (std::holds_alternative<restore_request>(x) && context.split.is_ordered)
    own.limits.value_bytes
      = std::max(own.limits.value_bytes, min_restored_value_bytes);
  return run_atomically(own, [&](database& db) {
    if (const auto* pin = std::get_if<pin_request>(&x))
      return run_pin_request(db, rows_, *pin, now_ms());
    if (const auto* mark = std::get_if<mark_request>(&x))
      return encode(run_mark_request(db, rows_, *mark));
    restore_key(db, std::get<restore_request>(std::move(x)));
    return std::string{};
  });
}

} // namespace covey::core
