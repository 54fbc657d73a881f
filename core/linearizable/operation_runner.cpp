#include "covey/core/linearizable/operation_runner.hpp"

#include "covey/core/linearizable/failed_calls.hpp"
#include "covey/core/linearizable/feed_operations.hpp"
#include "covey/core/linearizable/native_operations.hpp"
#include "covey/core/linearizable/page_reader.hpp"
#include "covey/core/linearizable/pin_operations.hpp"
#include "covey/core/linearizable/watch_tokens.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr size_t min_restored_value_bytes = 2 << 20;

/// Of the operations and results whose memory an executor keeps.
constexpr size_t max_reused_bytes = 4 << 10;
constexpr size_t max_decoded_bytes = 256 << 10;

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
  if (request.queue.empty() || !db.context().may_defer)
    return;
  db.notes().waiters.note_boot(waiter_of(x).member, db.context().sender_boot);
  db.notes().waiters.join(waiter_of(x), std::move(lines));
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
  if (x.mode == command_mode::blocking)
    db.notes().waiters.leave(waiter_of(x));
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

bool has_empty_command(const command_list& x) {
  return std::any_of(x.commands.begin(), x.commands.end(),
                     std::mem_fn(&std::vector<std::string>::empty));
}

} // namespace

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
  for (auto [line, remaining] : notes.takes)
    if (db.context().may_defer
        && !notes.waiters.admits(waiter_of(x), line, remaining, now_ms()))
      db.fail(operation_status::deferred, {});
  notes.takes.clear();
}

/// `run` returns the encoded result. `on_success` is called after all limits
/// have been checked, and only if the changes are kept.
template <class Run, class Then>
operation_result operation_runner::run_atomically(execution_context& context,
                                                  Run run, Then on_success) {
  operation_result result;
  context.random = hash64({}, context.random);

  rows_.atomically(context, [&](database& db) {
    auto counter = db.totals().counter;
    if (context.meter != nullptr)
      context.meter->begin_operation();
    result.bytes = run(db);
    if (context.meter != nullptr)
      obey(context.meter->end_operation(), db);
    limit_result(db, result.bytes.size());
    result.status = db.status();
    if (result.status != operation_status::ok) {
      result.bytes = db.error();
      return;
    }
    if (db.totals().counter != counter)
      result.version = {context.era, db.totals().counter};
    on_success(db);
  });
  if (context.split.limits.is_automatic)
    owner_.note_command();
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
  // The argument has not counted in the size of the request.
  if (auto* meter = db.context().meter)
    obey(meter->count(line[1].size()), db);
  options_.procedures->call_on_rows(db, line, replies);
  line[1].swap(shared);
}

std::string operation_runner::run_atomic(database& db, command_list& x) const {
  std::string replies;
  size_t count = 0;
  auto count_reply = [&] {
    ++count;
    // An early check bounds the memory.
    limit_result(db, replies.size());
    if (auto* meter = db.context().meter)
      obey(meter->hold(replies.size()), db);
  };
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

bool operation_runner::must_stop(size_t result_bytes) const {
  return result_bytes >= options_.batch_bytes
         || rows_.open_bytes() >= options_.batch_bytes
         || options_.now_us() >= batch_end_us_;
}

operation_result operation_runner::run_pipeline(command_list& x,
                                                execution_context& context) {
  auto replies = std::exchange(result_buffer_, {});
  replies.clear();
  append_array_header(x.commands.size(), replies);
  auto header_bytes = replies.size();
  operation_events events;
  size_t event_bytes = 0;
  size_t count = 0;
  for (; count < x.commands.size()
         && (count == 0 || !must_stop(replies.size() + event_bytes));
       ++count) {
    auto start = replies.size();
    auto& has_left_range = rows_.notes().has_left_range;
    has_left_range = false;
    auto result = run_atomically(
      context,
      [&](database& db) {
        call(db, x, count, replies);
        limit_result(db, replies.size() - start);
        defer_if_overtaking(db, x);
        return std::string{};
      },
      [&](database& db) {
        event_bytes += take_events(db, x, events);
      });
    if (result.status == operation_status::ok)
      continue;
    replies.resize(start);
    auto runs_later = result.status == operation_status::postponed
                      || result.status == operation_status::deferred
                      || result.status == operation_status::locked;
    if (runs_later && count == 0)
      return result;
    // The request was routed by its first command, so the next request will be
    // routed by this one.
    if ((runs_later || (has_left_range && count > 0 && context.split.may_split))
        && !is_planted(options_.planted,
                       raft::planted_bug::overtake_refused_command))
      break;
    append_failed_call(failure_of(result.status, result.bytes),
                       context.has_failure_codes, replies);
  }
  if (count < x.commands.size())
    replies
      = encode_array(count, std::string_view{replies}.substr(header_bytes));
  return {operation_status::ok, {}, std::move(replies), encode_if_any(events)};
}

operation_result operation_runner::run_page(const operation& x,
                                            execution_context context) {
  // Keys that a node with a higher limit has stored must be read, too.
  context.limits.key_bytes = SIZE_MAX;
  // A page has its own size, and whatever is stored must fit into one.
  context.limits.bytes_returned = SIZE_MAX;
  auto read = [&x](database& db) {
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
  pinned_rows rows{rows_.reader(), snapshot};
  database db{rows, *totals, context, rows_.notes()};
  auto page = read(db);
  if (context.meter != nullptr)
    obey(context.meter->end_operation(), db);
  if (db.status() != operation_status::ok)
    return {db.status(), {}, db.error()};
  return {operation_status::ok, {}, std::move(page)};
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
  if (x.mode == command_mode::pipeline)
    return run_pipeline(x, context);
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

std::optional<operation_result>
operation_runner::run_encoded(std::string_view bytes,
                              execution_context& context) {
  decoded_bytes_ += bytes.size();
  if (decoded_bytes_ > max_decoded_bytes) {
    commands_ = {};
    decoded_bytes_ = 0;
  }

  command_list large;
  auto& list = bytes.size() <= max_reused_bytes ? commands_ : large;
  if (decode_into(list, bytes)) {
    if (has_empty_command(list))
      return std::nullopt;
    return run_commands(list, context);
  }
  auto x = decode_operation(bytes);
  return x ? std::optional{run_operation(std::move(*x), context)}
           : std::nullopt;
}

operation_result operation_runner::run_operation(operation x,
                                                 execution_context& context) {
  // The pin of a backup is taken when its lock on the partition ends.
  if (snapshot_of(x) != 0 && !rows_.notes().locks.admits_any())
    return {operation_status::locked, {}, {}};
  if (std::holds_alternative<page_request>(x)
      || std::holds_alternative<range_request>(x))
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
    if (auto* steps = std::get_if<transaction>(&x))
      return encode(run_transaction(db, std::move(*steps)));
    if (const auto* pin = std::get_if<pin_request>(&x))
      return run_pin_request(db, rows_, *pin, now_ms());
    restore_key(db, std::get<restore_request>(std::move(x)));
    return std::string{};
  });
}

void operation_runner::reuse(std::string& result) {
  if (result.capacity() <= max_reused_bytes)
    result_buffer_ = std::move(result);
}

} // namespace covey::core
