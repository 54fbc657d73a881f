#include "covey/actors/ports/keyspace_client.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

namespace covey {

namespace {

using core::reply;

/// Whether `value` is a string whose packed form is the same.
bool is_bare_string(std::string_view value) {
  // Every header of a packed value begins with a zero byte.
  return value.empty() || value.front() != '\0'
         || (core::kind_of(value) == core::value_kind::string
             && !core::is_escaped_string(value));
}

reply_to finisher_of(pending_call& x) {
  return [&x](reply result) {
    x.finish(std::move(result));
  };
}

/// For a call whose request has its own copy. `x.key` is not valid afterwards.
void drop_large_arguments(pending_call& x) {
  for (auto& argument : x.arguments)
    if (argument.size() > core::shared_bytes::max_copied_bytes)
      std::string{}.swap(argument);
}

void finish_read(keyspace_host& host, pending_call& x, client_answer& a) {
  if (a.code != errc::none)
    return x.finish(host.error_reply(a.failure()));
  auto is_get = x.access == call_access::gets;
  if (is_get && (a.is_plain || !a.values.empty()))
    if (auto value = a.is_plain ? a.reply.view() : a.values.front();
        is_bare_string(value))
      return x.finish_with_text(reply::kind::bulk, value);
  core::viewed_string parts{a.reply.view()};
  core::value_state state;
  if (a.is_plain && x.procedure->uses_parts && is_bare_string(a.reply.view())) {
    state.value.emplace();
    state.expires_at_ms = a.plain_expires_at_ms;
    state.is_string = true;
    state.parts = &parts;
  } else {
    state = state_of(a);
  }
  state.is_disposable = is_get;
  x.finish(x.procedure->on_value(
    {x.arguments, state,
     is_get ? core::command_context{} : host.local_context()}));
}

/// Runs the procedure in the port, after a plain read.
void read_in_port(keyspace_host& host, pending_call& x) {
  host.ask(x.scope.operation(x.key, client_get{{}, true}),
           [&host, &x](client_answer& a) {
             finish_read(host, x, a);
           });
}

/// Replies OK after a plain write.
answer_to finish_with_ok(const keyspace_host& host, pending_call& x) {
  return [&host, &x](const client_answer& a) {
    if (a.code == errc::none)
      x.finish_with_text(reply::kind::status, "OK");
    else
      x.finish(host.error_reply(a.failure()));
  };
}

/// Runs the procedure in the port, before a plain write.
void overwrite_in_port(keyspace_host& host, pending_call& x) {
  core::value_state state;
  auto result
    = x.procedure->on_value({x.arguments, state, host.local_context()});
  if (!state.changed)
    return x.finish(std::move(result));
  std::optional<core::shared_bytes> value;
  if (state.value)
    value = core::shared_bytes::take(*state.value);
  auto op = x.scope.put(x.key, std::move(value), state.expires_at_ms);
  drop_large_arguments(x);
  host.ask(std::move(op), [&host, &x, result = std::move(result)](
                            const client_answer& a) mutable {
    x.finish(a.code == errc::none ? std::move(result)
                                  : host.error_reply(a.failure()));
  });
}

/// Sends a request whose result is an encoded reply. `call`, if any, gets its
/// execution time.
void ask_for_reply(keyspace_host& host, client_op op, reply_to done,
                   pending_call* call = nullptr) {
  auto keyspace = op.keyspace;
  auto at_leader = op.is<partition_operation>();
  host.ask(std::move(op), [&host, keyspace, at_leader, call,
                           done = std::move(done)](client_answer& a) mutable {
    if (call != nullptr)
      call->execution_ns = a.execution.ns_of(0);
    auto decoded = core::decode_reply(a.reply.view());
    auto result = a.code == errc::none && decoded
                    ? std::move(*decoded)
                    : host.error_reply(a.failure());
    if (!at_leader)
      return done(std::move(result));
    if (a.code == errc::none && decoded && result.is_error())
      result = host.translate_error(std::move(result));
    host.deliver_events(
      keyspace, take_events(a),
      [done = std::move(done), result = std::move(result)]() mutable {
        done(std::move(result));
      });
  });
}

reply malformed_reply(const keyspace_host& host) {
  return host.error_reply({errc::bad_message, true, malformed_reply_text});
}

/// Replaces an array that does not have `count` items with an error.
reply_to with_items(const keyspace_host& host, size_t count, reply_to done) {
  return [&host, count, done = std::move(done)](reply x) {
    auto is_valid = x.what != reply::kind::array || x.items.size() == count;
    done(is_valid ? std::move(x) : malformed_reply(host));
  };
}

/// Replies OK, nil if the conditions of a transaction do not hold, or an error.
answer_to reply_with_status(const keyspace_host& host, reply_to done) {
  return [&host, done = std::move(done)](const client_answer& a) {
    done(a.code != errc::none               ? host.error_reply(a.failure())
         : !a.outcome || a.outcome->applied ? reply::ok()
                                            : reply{});
  };
}

/// `body` has one step.
client_op conditional_write(const keyspace_scope& scope,
                            core::transaction body) {
  auto key = body.steps.front().key;
  auto bytes = key.size() + body.steps.front().value.size();
  return scope.operation(key, client_transact{{}, std::move(body), bytes});
}

/// Takes the calls and the tokens of `x`.
std::string encode_calls(atomic_calls& x, core::command_mode mode,
                         uint64_t waiter) {
  core::command_list list{mode,   {}, std::move(x.calls),
                          waiter, 0,  std::move(x.references)};
  for (auto& [key, token] : x.watched.tokens)
    list.watched.push_back({key, std::move(token)});
  return core::encode_operation(std::move(list));
}

client_op leader_request(const keyspace_scope& scope, core::command_mode mode,
                         atomic_calls x, uint64_t waiter = 0) {
  COVEY_CHECK(!x.keys.is_scattered()
              || (x.keys.may_span() && x.call_keys.size() == x.calls.size()));
  partition_operation body{encode_calls(x, mode, waiter), x.keys.slot()};
  if (x.keys.is_scattered()) {
    for (const auto& [key, token] : x.watched.tokens)
      x.call_keys.emplace_back(key);
    body.call_keys
      = std::make_shared<const decltype(x.call_keys)>(std::move(x.call_keys));
  }
  auto op = scope.at_leader(x.keys.first(), std::move(body), x.writes);
  if (x.writes)
    op.as<client_execute>().request = x.request;
  op.may_be_stale = x.may_be_stale && !x.writes;
  op.is_bulk = x.is_bulk && !x.writes;
  return op;
}

/// Sends a call with `on_item` to the owner of its key.
void call_on_item(keyspace_host& host, const core::keyspace* ks,
                  pending_call& x) {
  if (ks == nullptr || !ks->is_cache())
    return x.finish(
      host.error_reply({errc::unknown_keyspace, false, needs_item_keyspace}));
  auto call = core::encode(x.arguments);
  core::cache_request request{core::cache_request::kind::item_call, call};
  request.is_read = !x.writes();
  request.expected = host.port_report();
  ask_for_reply(host,
                x.scope.at_leader(
                  x.key, {encode(request), core::slot_of(x.key, ks->hash_tags)},
                  x.writes()),
                finisher_of(x));
}

struct whole_keyspace_call {
  keyspace_scope scope;
  core::shared_bytes operation;
  bool writes = false;
  reply_to done;
  reply result = reply::integer(0);
  std::vector<core::partition_bounds> missing{};
  /// A merge has joined two ranges, so the results may overlap.
  bool must_restart = false;
  uint32_t restarts = 0;
};

constexpr uint32_t max_whole_call_restarts = 8;

/// Calls the first partition of each missing range. If that has split, the rest
/// of the range is missing in the next round.
void call_missing_ranges(keyspace_host& host,
                         const std::shared_ptr<whole_keyspace_call>& call) {
  if (std::exchange(call->must_restart, false) && !call->result.is_error()) {
    call->missing = {{0, core::slot_count}};
    call->result = reply::integer(0);
    if (++call->restarts > max_whole_call_restarts)
      call->result = host.error_reply({errc::unavailable, call->writes,
                                       "partitions are being merged; retry"});
  }
  if (call->missing.empty() || call->result.is_error())
    return call->done(std::move(call->result));
  auto ranges = std::exchange(call->missing, {});
  auto request = [call, ranges](size_t i) {
    return call->scope.at_leader(
      {}, {call->operation, static_cast<uint16_t>(ranges[i].first), true},
      call->writes);
  };
  batch_handlers handlers;
  handlers.consume = [call, ranges](size_t i, const client_answer& a) {
    if (a.next_slot != ranges[i].end && a.next_slot >= core::slot_count)
      call->must_restart = true;
    else if (a.next_slot != ranges[i].end && a.next_slot != 0)
      call->missing.push_back({a.next_slot, ranges[i].end});
    auto replies = core::decode_reply(a.reply.view()).value_or(reply{});
    for (auto& x : replies.items) {
      if (call->result.is_error())
        break;
      x.number += x.is_error() ? 0 : call->result.number;
      call->result = std::move(x);
    }
    return size_t{0};
  };
  handlers.on_success = [&host, call] {
    call_missing_ranges(host, call);
  };
  handlers.on_error = call->done;
  run_batch(host, ranges.size(), request, std::move(handlers));
}

/// For a native request. In a procedure's call, the leader does the same.
std::string_view stored_key(const keyspace_client& keyspace,
                            std::string_view key) {
  return key == core::private_key && keyspace.is_linearizable()
           ? core::private_key_substitute
           : key;
}

} // namespace

keyspace_client keyspace_client::for_connection(keyspace_host& host) {
  keyspace_client result{host, {}};
  result.connection_ = std::make_shared<connection>(
    connection{{}, std::make_shared<call_pipeline>(host)});
  return result;
}

bool keyspace_client::is_one_partition() const {
  return is_linearizable() && !keyspace()->has_slot_rules();
}

bool keyspace_client::is_mergeable() const {
  const auto* ks = keyspace();
  return ks != nullptr && ks->is_mergeable();
}

key_group keyspace_client::group_keys() const {
  const auto* ks = keyspace();
  if (ks == nullptr || !ks->is_linearizable())
    return key_group{};
  return key_group{*ks, host_->spans_partitions(scope_, *ks)};
}

void keyspace_client::read(std::string_view key, answer_to done,
                           read_form form) const {
  auto op = scope_.operation(
    stored_key(*this, key), client_get{{form == read_form::latest_and_record}});
  op.latest_only = form != read_form::siblings;
  host_->ask(std::move(op), std::move(done));
}

void keyspace_client::write(std::string_view key,
                            std::optional<core::shared_bytes> value,
                            uint64_t expires_at_ms, answer_to done) const {
  host_->ask(
    scope_.put(stored_key(*this, key), std::move(value), expires_at_ms),
    std::move(done));
}

void keyspace_client::write(std::string_view key, client_put body,
                            answer_to done) const {
  if (is_linearizable()) {
    auto refusal = error_response(
      errc::bad_message, "a linearizable keyspace has no contexts, so this "
                         "would overwrite concurrent writes; use WATCH, or SET "
                         "with IFEQ");
    return done(refusal);
  }
  auto op = scope_.operation(key, std::move(body));
  op.latest_only = false;
  host_->ask(std::move(op), std::move(done));
}

void keyspace_client::store(const std::string& key,
                            const core::value_state& next,
                            const std::optional<core::value_state>& expected,
                            reply_to done) const {
  if (is_linearizable()) {
    using kind = core::key_condition::kind;
    std::string stored{stored_key(*this, key)};
    core::transaction body{{},
                           {{core::key_step::kind::put, stored, *next.value, 0,
                             next.expires_at_ms}}};
    if (expected && expected->value)
      body.conditions.push_back(
        {kind::has_value, stored, {}, *expected->value});
    else if (expected)
      body.conditions.push_back({kind::has_version, stored});
    return host_->ask(conditional_write(scope_, std::move(body)),
                      reply_with_status(*host_, std::move(done)));
  }
  if (auto why
      = next.is_string ? std::string{} : core::leaderless_refusal(*next.value);
      !why.empty())
    return done(host_->error_reply(
      {errc::bad_message, false, why + " as its destination"}));
  // Unlike a call, a put can carry a hash or set as large as a record.
  if (!expected && is_mergeable())
    return write(key, *next.value, next.expires_at_ms,
                 reply_with_status(*host_, std::move(done)));
  // The native API has the same form for its conditional writes.
  core::argument_list set{"set", key, *next.value};
  if (next.expires_at_ms != 0)
    set.insert(set.end(), {"pxat", std::to_string(next.expires_at_ms)});
  if (expected && expected->value)
    set.insert(set.end(), {"ifeq", *expected->value});
  else if (expected)
    set.emplace_back("nx");
  ask_for_reply(*host_, scope_.mutate(key, core::encode(set)), std::move(done));
}

void keyspace_client::remove_unchanged(const std::string& key,
                                       const client_answer& seen,
                                       reply_to done) const {
  if (seen.written) {
    std::string stored{stored_key(*this, key)};
    core::transaction body{
      {{core::key_condition::kind::has_version, stored, seen.written}},
      {{core::key_step::kind::remove, stored}}};
    return host_->ask(conditional_write(scope_, std::move(body)),
                      reply_with_status(*host_, std::move(done)));
  }
  atomic_calls x{key_group{}, {{"del", key}}};
  x.keys.add(key);
  x.watched.versions[key] = seen.version;
  call_atomically(std::move(x), std::move(done));
}

void keyspace_client::call(procedure_call&& x, reply_to done) const {
  COVEY_CHECK(!x.keys.is_scattered() || x.keys.takes_any_keys());
  auto& slots = host_->calls();
  auto& own = slots.owned_calls.take(slots);
  own.done.swap(done);
  own.done_with_items.swap(x.done_with_items);
  own.own_key.assign(x.keys.first());
  own.procedure = &x.procedure;
  own.arguments.swap(x.arguments);
  own.key = own.own_key;
  own.access = x.access;
  own.may_be_stale = x.may_be_stale;
  own.is_scattered = x.keys.is_scattered();
  own.needs_executor = x.needs_executor || own.is_scattered;
  own.messages = x.messages;
  own.sources.swap(x.sources);
  own.has_leader = x.keys.has_leader();
  own.slot = x.keys.slot();
  // The call's request may be shared, so the call adds its own time.
  own.trace = slots.traces.current_id();
  own.execution_ns = 0;
  request_traces::scope untraced{slots.traces, 0};
  start(own, keyspace());
}

void keyspace_client::call(pending_call& x) const {
  const auto* ks = keyspace();
  x.has_leader = ks != nullptr && ks->is_linearizable();
  x.slot = x.has_leader ? key_group{*ks}.slot_of(x.key) : 0;
  x.is_scattered = false;
  start(x, ks);
}

void keyspace_client::start(pending_call& x, const core::keyspace* ks) const {
  x.scope = scope_;
  if (x.has_leader) {
    // Refused here, so that it does not fail the reads that share its request.
    if (ks->read_only && x.writes())
      return x.finish(host_->error_reply(
        {errc::read_only, false, "keyspace " + ks->name + " is read-only"}));
    if (connection_)
      return connection_->pipeline->add(x, ks);
    auto own = std::make_shared<call_pipeline>(*host_);
    own->add(x, ks);
    return own->flush();
  }
  if (x.procedure->on_item != nullptr)
    return call_on_item(*host_, ks, x);
  if (!x.writes())
    return read_in_port(*host_, x);
  if (x.access == call_access::sets
      && x.arguments[2].size() <= core::shared_bytes::max_copied_bytes
      && is_bare_string(x.arguments[2]))
    return host_->ask(
      scope_.put(x.key, core::shared_bytes::copy_of(x.arguments[2])),
      finish_with_ok(*host_, x));
  x.before_change();
  if (x.procedure->pack != nullptr)
    x.procedure->pack(x.arguments);
  if (x.access == call_access::sets)
    return host_->ask(
      scope_.put(x.key, core::shared_bytes::take(x.arguments[2])),
      finish_with_ok(*host_, x));
  if (x.access == call_access::overwrites)
    return overwrite_in_port(*host_, x);
  if (x.access == call_access::updates && connection_)
    return connection_->pipeline->add(x, ks);
  auto op = scope_.mutate(x.key, core::encode(x.arguments));
  drop_large_arguments(x);
  ask_for_reply(*host_, std::move(op), finisher_of(x), &x);
}

void keyspace_client::call_atomically(atomic_calls x, reply_to done) const {
  COVEY_CHECK(!x.keys.is_scattered() || x.keys.may_span());
  const auto& [versions, tokens] = x.watched;
  // The keyspace was replaced by one with another policy after `watch`.
  if (x.keys.has_leader() ? !versions.empty() : !tokens.empty())
    return done({});
  if (x.keys.has_leader()) {
    auto checked = with_items(*host_, x.calls.size(), std::move(done));
    return ask_for_reply(
      *host_, leader_request(scope_, core::command_mode::atomic, std::move(x)),
      std::move(checked));
  }
  auto body = std::make_shared<core::key_transaction>();
  body->steps = std::move(x.calls);
  // This step keeps the list from being empty, and tells a mergeable keyspace
  // to undo all steps together at a limit.
  body->steps.insert(
    body->steps.begin(),
    core::argument_list{"exists", std::string{x.keys.first()}});
  body->max_reply_bytes = host_->max_transaction_reply_bytes();
  if (!versions.empty())
    body->expected_version = versions.begin()->second;
  auto count = body->steps.size();
  ask_for_reply(
    *host_, scope_.mutate(x.keys.first(), {}, std::move(body)),
    with_items(*host_, count, [done = std::move(done)](reply result) {
      if (!result.items.empty())
        result.items.erase(result.items.begin());
      done(std::move(result));
    }));
}

void keyspace_client::call_block(atomic_calls x, call_messages messages,
                                 std::vector<call_source> sources,
                                 reply_to done) const {
  COVEY_CHECK(x.keys.has_leader());
  static const core::procedure block{};
  auto checked = with_items(*host_, x.calls.size(), std::move(done));
  core::argument_list line(2);
  line[0] = core::block_call;
  line[1] = encode_calls(x, core::command_mode::atomic, 0);
  call({block, std::move(line),
        x.writes ? call_access::updates_alone : call_access::reads,
        std::move(x.keys), false, messages, std::move(sources)},
       std::move(checked));
}

bool keyspace_client::can_watch(const std::vector<std::string>& keys) const {
  auto group = group_keys();
  for (const auto& key : keys)
    group.add(key);
  return !group.has_leader() || !group.is_scattered() || group.may_span();
}

void keyspace_client::watch(const std::vector<std::string>& keys,
                            std::function<void(key_versions&)> then,
                            reply_to on_error) const {
  auto found = std::make_shared<key_versions>();
  if (atomic_calls x{group_keys(), {}, false}; x.keys.has_leader()) {
    for (const auto& key : keys) {
      x.keys.add(key);
      found->tokens[key];
    }
    x.watched = *found;
    return ask_for_reply(
      *host_, leader_request(scope_, core::command_mode::watch, std::move(x)),
      [&host = *host_, found, then = std::move(then),
       on_error = std::move(on_error)](reply&& result) {
        if (result.is_error())
          return on_error(std::move(result));
        if (result.items.size() != found->tokens.size())
          return on_error(malformed_reply(host));
        size_t next = 0;
        for (auto& [key, token] : found->tokens)
          token = std::move(result.items[next++].text);
        then(*found);
      });
  }
  key_batch reads;
  reads.keys = keys;
  reads.consume = [found, keys](size_t i, const client_answer& a) {
    found->versions.emplace(keys[i], a.version);
    return keys[i].size();
  };
  reads.on_success = [found, then = std::move(then)] {
    then(*found);
  };
  reads.on_error = std::move(on_error);
  for_each_key(std::move(reads));
}

void keyspace_client::call_blocking(atomic_calls x, uint32_t ticket,
                                    answer_to done) const {
  // The client may have blocked before the keyspace allowed splits.
  if (auto keys = group_keys(); keys.has_leader()) {
    keys.add(x.keys.first());
    x.keys = keys;
  }
  host_->ask(leader_request(scope_, core::command_mode::blocking, std::move(x),
                            uint64_t{ticket} << 32 | host_->self()),
             std::move(done));
}

void keyspace_client::call_partitions(const core::argument_list& arguments,
                                      bool writes, reply_to done,
                                      const slot_set* only) const {
  // Equal calls would share their place among those that wait for locks.
  auto nonce = host_->random() >> 1;
  send_to_partitions(core::encode_operation(core::command_list{
                       core::command_mode::atomic, {}, {arguments}, nonce}),
                     writes, std::move(done), only);
}

void keyspace_client::kill_scripts(reply_to done) const {
  if (!is_linearizable())
    return done(reply::integer(0));
  send_to_partitions(core::encode_operation(core::command_list{
                       core::command_mode::interrupt, {}, {}}),
                     false, std::move(done));
}

void keyspace_client::send_to_partitions(const core::shared_bytes& operation,
                                         bool writes, reply_to done,
                                         const slot_set* only) const {
  COVEY_CHECK(is_linearizable());
  auto call = std::make_shared<whole_keyspace_call>(
    whole_keyspace_call{scope_, operation, writes, std::move(done)});
  for (const auto& x : core::partition_ranges(*keyspace()))
    if (only == nullptr || only->test(x.slots.first % core::slot_count))
      call->missing.push_back(x.slots);
  // A restart would call all partitions.
  call->restarts = only != nullptr ? max_whole_call_restarts : 0;
  call_missing_ranges(*host_, call);
}

void keyspace_client::scan(std::string_view after_key, client_scan page,
                           answer_to done) const {
  host_->ask(scope_.operation(after_key, std::move(page)), std::move(done));
}

void keyspace_client::for_each_key(key_batch batch) const {
  using action = key_batch::action;
  auto size = batch.keys.size();
  COVEY_CHECK(batch.what != action::write || batch.values.size() == size);
  for (auto& key : batch.keys)
    if (key == core::private_key && batch.what != action::call)
      key = stored_key(*this, core::private_key);
  auto request
    = [scope = scope_, what = batch.what, keys = std::move(batch.keys),
       values = std::move(batch.values),
       procedure = std::string{batch.procedure}](size_t i) mutable {
        if (what == action::read)
          return scope.operation(keys[i], client_get{});
        if (what == action::call)
          return scope.mutate(
            keys[i], core::encode(core::argument_list{procedure, keys[i]}));
        return what == action::write ? scope.put(keys[i], std::move(values[i]))
                                     : scope.put(keys[i], std::nullopt);
      };
  batch_handlers& handlers = batch;
  run_batch(*host_, size, std::move(request), std::move(handlers));
}

} // namespace covey
