#include "covey/actors/memcached/memcached_session.hpp"

#include "covey/actors/ports/cache_owners.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/memcached/item_procedure.hpp"

#include <utility>

namespace covey::memcached {

namespace {

using core::keyspace_right;
using protocol::action;
using protocol::port_counters;
using protocol::status;

/// For a client that has not logged in.
constexpr protocol::parser_limits anonymous_limits{4 << 10, 4 << 10, true};

bool replaces_any_value(const protocol::command& x) {
  using kind = protocol::operation::kind;
  return x.what == action::item && !x.op.cas
         && (x.op.what == kind::set || x.op.what == kind::replace);
}

bool is_one_of_several_keys(const protocol::reply_form& x) {
  return x.language == protocol::dialect::text && x.what == action::item
         && x.operation_kind == protocol::operation::kind::get
         && !x.is_only_key;
}

/// The name of the text protocol, for all three protocols.
std::string_view name_of_command(action what, protocol::operation::kind op) {
  // In the order of the operations. A discard is a set.
  constexpr std::string_view names[]
    = {"get",     "touch",  "set",  "add",  "replace", "append",
       "prepend", "delete", "incr", "decr", "set"};
  return what == action::flush ? "flush_all" : names[static_cast<size_t>(op)];
}

} // namespace

struct memcached_session::saved_command {
  open_command position;
  /// Its views point to the two strings.
  protocol::reply_form form;
  std::string key;
  std::string flags;
  /// Without its value.
  protocol::operation op;
  bool writes = false;
  /// The protocol can report that the command had no effect without an error.
  bool may_be_declined = false;
  /// A set whose value was skipped. It only removes the old value.
  bool is_oversized = false;
  request_traces::handle trace;
};

memcached_session::memcached_session(session_start start, session_config config)
  : basic_session(std::move(start), config.keyspace),
    config_(std::move(config)) {
  config_.counters->add(port_counters::total_connections);
}

void memcached_session::on_transfer(size_t received, size_t sent) {
  config_.counters->add(port_counters::bytes_read, received);
  config_.counters->add(port_counters::bytes_written, sent);
}

basic_session::step memcached_session::start_command(std::string_view& input) {
  protocol::parser_limits limits;
  limits.value_bytes = config_.max_value_bytes;
  auto rest = input;
  auto next_state = parser_;
  protocol::command x;
  auto is_whole
    = parse(rest, next_state, may().is_known() ? limits : anonymous_limits, x);
  // The client may have stored a newer value through another node since.
  if (replaces_any_value(x) && host().has_just_resumed())
    if (const auto* ks = keyspace().keyspace();
        ks != nullptr && ks->is_cache() && !ks->is_client_sharded())
      x.op.ttl = -1;
  if (is_whole && (pause_.is_on() || !run(x)))
    return step::must_wait;
  input = rest;
  parser_ = next_state;
  if (!is_whole)
    return step::needs_input;
  return x.closes ? step::started_last : step::started;
}

bool memcached_session::run(const protocol::command& x) {
  switch (x.what) {
    case action::item:
      return run_item(x);
    case action::flush:
      return run_flush(x);
    case action::end_of_keys:
      if (open_keys_ > 0)
        return false;
      if (auto error = std::exchange(keys_error_, std::nullopt))
        reply(x, {error->first, error->second});
      else
        reply(x, {});
      break;
    case action::statistics:
      run_statistics(x);
      break;
    case action::list_mechanisms:
    case action::log_in:
      run_login(x);
      break;
    case action::version:
      reply(x, {status::ok, reported_version});
      break;
    case action::refuse:
      reply(x, x.error);
      break;
    default:
      reply(x, {});
  }
  return true;
}

bool memcached_session::allows(const protocol::command& x,
                               keyspace_right needed) {
  if (may().is_unrestricted())
    return true;
  auto why = refusal(needed);
  if (!why.empty())
    reply(x,
          {status::denied, may().is_known() ? why : "unauthenticated: " + why});
  return why.empty();
}

bool memcached_session::run_item(const protocol::command& x) {
  auto writes = x.op.writes();
  auto verb = writes ? client_verb::put : client_verb::get;
  auto id = keyspace().scope().keyspace;
  if (!allows(x, writes ? keyspace_right::write : keyspace_right::read)) {
    host().end_request(id, host().now_us(), {verb, errc::permission_denied});
    account(name_of_command(x.what, x.op.what), {}, {0, 0, true});
    return true;
  }
  auto key = x.item_key();
  auto access = writes ? call_access::updates_alone : call_access::reads;
  auto claim = [&] {
    auto result = keyspace().claim(writes, access);
    result.add(key);
    return result;
  };
  if (has_open_commands() && !keyspace().order().may_start(claim()))
    return false;
  activity().requests[static_cast<size_t>(verb)].fetch_add(
    1, std::memory_order_relaxed);
  if (auto error = host().charge_request(id, &pause_)) {
    finish_item(*save(x, {}), *error);
    return true;
  }
  auto run_here = [this, &x](core::item_access& item) {
    std::string buffer;
    auto outcome = execute(x.op, item, buffer);
    config_.counters->count(x.op, outcome.what);
    account(name_of_command(x.what, x.op.what), x.key,
            {0, 0, outcome.what >= status::too_large});
    reply(x, outcome);
  };
  if (keyspace().visit_local_item(key, writes, run_here))
    return true;
  procedure_call call{protocol::item_procedure(), protocol::call_of(key, x.op),
                      access, keyspace().group_keys()};
  call.keys.add(key);
  auto saved = save(x, claim());
  request_traces::scope traced{host().traces(), saved->trace->id};
  keyspace().call(std::move(call),
                  while_open([this, saved](const core::reply& result) {
                    finish_item(*saved, result);
                  }));
  return true;
}

memcached_session::saved_ptr memcached_session::save(const protocol::command& x,
                                                     key_order::claim claim) {
  open_keys_ += is_one_of_several_keys(x) ? 1 : 0;
  auto result = std::make_shared<saved_command>();
  result->position
    = open(std::move(claim), x.key.size() + x.flags.size() + x.op.value.size());
  result->trace = host().traces().open();
  result->form = x;
  result->op = x.op;
  result->op.value = {};
  result->form.key = result->key = x.key;
  result->form.flags = result->flags = x.flags;
  result->writes = x.what == action::flush || x.op.writes();
  result->is_oversized = x.op.what == protocol::operation::kind::discard;
  result->may_be_declined = x.op.what >= protocol::operation::kind::set
                            && x.op.what <= protocol::operation::kind::prepend
                            && !x.op.cas;
  return result;
}

void memcached_session::account_for(const saved_command& x,
                                    const core::reply& result) {
  account(name_of_command(x.form.what, x.op.what), x.key,
          {host().elapsed_us(x.position.started_us), x.trace->execution_ns,
           result.is_error() || x.is_oversized});
}

void memcached_session::finish_item(const saved_command& x,
                                    const core::reply& result) {
  account_for(x, result);
  auto is_discarded = x.is_oversized && !result.is_error();
  host().end_request(keyspace().scope().keyspace, x.position.started_us,
                     {x.writes ? client_verb::put : client_verb::get,
                      is_discarded ? errc::value_too_large : result.code()});
  open_keys_ -= is_one_of_several_keys(x.form) ? 1 : 0;
  if (result.is_error())
    return fail(x, result.as_failure());
  auto outcome = protocol::outcome_of(result).value_or(
    protocol::outcome{status::failed, result.text});
  config_.counters->count(x.op, outcome.what);
  finish(x.position, [&](std::string& out) {
    write(x.form, outcome, out);
  });
}

void memcached_session::fail(const saved_command& x, request_failure failure) {
  auto code = failure.code;
  if (code == errc::unknown_keyspace)
    failure.text.insert(0, "memcached.keyspace is " + config_.keyspace + ": ");
  protocol::outcome outcome{status::failed, failure.text};
  const auto* ks = keyspace().keyspace();
  auto is_cache = ks != nullptr && ks->is_cache();
  if (code == errc::value_too_large)
    outcome = {status::too_large};
  else if (code == errc::over_quota)
    outcome = {status::out_of_memory};
  else if (is_cache && !x.writes && core::is_owner_unavailable(code))
    outcome = {status::not_found};
  // After an error, many clients would stop using this node for all keys.
  else if (is_cache && code == errc::unavailable && x.may_be_declined)
    outcome = {status::not_stored};
  if (x.form.what == action::item)
    config_.counters->count(x.op, outcome.what);
  finish(x.position, [&](std::string& out) {
    write(x.form, outcome, out);
  });
}

bool memcached_session::run_flush(const protocol::command& x) {
  if (!allows(x, keyspace_right::admin))
    return true;
  key_order::claim alone{key_order::rule::alone, true};
  if (!keyspace().order().may_start(alone))
    return false;
  config_.counters->add(port_counters::cmd_flush);
  auto delay = std::max<protocol::expiry>(x.op.ttl.value_or(0), 0);
  const auto* ks = keyspace().keyspace();
  auto saved = save(x, alone);
  request_traces::scope traced{host().traces(), saved->trace->id};
  auto respond = while_open([this, saved](const core::reply& result) {
    account_for(*saved, result);
    if (result.is_error())
      return fail(*saved, result.as_failure());
    finish(saved->position, [&](std::string& out) {
      write(saved->form, {}, out);
    });
  });
  // The flush is completed and logged even if the client disconnects.
  auto done = [&port = host(), respond,
               audit = entry_for(
                 audit_entry::kind::admin,
                 "Memcached command flush_all on keyspace " + config_.keyspace
                   + " by " + describe_client())](const core::reply& result) {
    ended_request ended{{}, result.code(), &audit};
    ended.maybe_written
      = result.is_error() && result.as_failure().maybe_written;
    port.end_request(0, 0, ended);
    respond(result);
  };
  auto at_ms = delay != 0 ? protocol::expiry_ms(delay, host().date_ms()) : 0;
  if (ks != nullptr && ks->is_client_sharded()) {
    flush_own_items(host(), *ks, at_ms, done);
  } else if (ks != nullptr && ks->is_cache()) {
    // An epoch also fences the owners that cannot be reached.
    auto or_else_empty = [&port = host(), name = config_.keyspace, delay,
                          done](const core::reply& result) {
      if (delay == 0 && core::is_owner_unavailable(result.code()))
        port.empty_keyspace(name, done);
      else
        done(result);
    };
    flush_cache(host(), *ks, at_ms, or_else_empty);
  } else if (!keyspace().is_linearizable()) {
    done(core::reply::error(needs_item_keyspace));
  } else if (delay != 0) {
    done(core::reply::error("a delayed flush needs a cache keyspace"));
  } else {
    keyspace().call_partitions({std::string{protocol::flush_procedure().name}},
                               true, done);
  }
  return true;
}

void memcached_session::run_login(const protocol::command& x) {
  // Clients then go on without a login, as with a server without SASL.
  if (may().is_unrestricted() && host().users()->users.empty())
    return reply(x, {status::unknown_command});
  if (x.what == action::list_mechanisms)
    return reply(x, {});
  log_in(x.key, x.op.value,
         [this, saved = save(x, {})](core::login_outcome outcome) {
           auto text
             = std::string{"authentication failure: "} + to_string(outcome);
           finish(saved->position, [&](std::string& out) {
             write(saved->form,
                   outcome == core::login_outcome::accepted
                     ? protocol::outcome{}
                     : protocol::outcome{status::denied, text},
                   out);
           });
         });
}

void memcached_session::run_statistics(const protocol::command& x) {
  if (!may().has(core::cluster_role::monitor)
      && !allows(x, keyspace_right::read))
    return;
  auto lines = config_.statistics(x.key);
  if (!lines)
    return reply(x, {x.language == protocol::dialect::binary
                       ? status::not_found
                       : status::unknown_command});
  reply_now([&](std::string& out) {
    write_statistics(x, *lines, out);
  });
}

void memcached_session::reply(const protocol::reply_form& form,
                              const protocol::outcome& x) {
  reply_now([&](std::string& out) {
    write(form, x, out);
  });
}

void memcached_session::write(const protocol::reply_form& form,
                              const protocol::outcome& x, std::string& out) {
  auto is_error = x.what >= status::too_large;
  if (is_error && is_one_of_several_keys(form)) {
    // A client stops reading at an error, so the error has to come last.
    if (!keys_error_)
      keys_error_.emplace(x.what, x.value);
    return;
  }
  if (is_error)
    ++activity().failed;
  write_reply(form, x, out);
}

} // namespace covey::memcached
