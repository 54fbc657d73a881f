// Commands on several keys, and those with contexts and siblings.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/session/command_runner.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/object_command.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_set>

namespace covey::redis {

namespace {

using core::reply;

/// What was written last, of the answer to a get, if it is a string.
reply youngest(client_answer& a) {
  auto is_string
    = !a.values.empty()
      && core::kind_of(a.values.front()) == core::value_kind::string;
  return is_string
           ? reply::bulk(core::unpack_string(std::move(a.values.front())))
           : reply{};
}

/// The arguments without the name of the command.
std::vector<std::string> take_operands(redis_call& call) {
  call.arguments.erase(call.arguments.begin());
  return std::move(call.arguments);
}

void mget(redis_call& call) {
  key_batch batch;
  batch.keys = take_operands(call);
  batch.on_error = call.done;
  auto values = std::make_shared<std::vector<reply>>();
  batch.max_kept_bytes = call.host.most_answer_bytes();
  batch.consume = [values](size_t i, client_answer& a) {
    if (i >= values->size())
      values->resize(i + 1);
    (*values)[i] = youngest(a);
    return (*values)[i].text.size();
  };
  batch.on_success = [values, done = call.done] {
    done(reply::array(std::move(*values)));
  };
  call.keyspace().for_each_key(std::move(batch));
}

void mset(redis_call& call) {
  if (call.arguments.size() % 2 == 0) {
    call.done(core::wrong_arity("mset"));
    return;
  }
  auto xs = take_operands(call);
  // Requests may be reordered, so only the last value of a key is written.
  std::unordered_set<std::string_view> seen;
  std::vector<size_t> places;
  for (auto i = xs.size(); i > 0; i -= 2)
    if (seen.insert(xs[i - 2]).second)
      places.push_back(i - 2);
  if (seen.count("") > 0) {
    call.done(error_of({errc::empty_key}));
    return;
  }
  key_batch batch;
  batch.what = key_batch::action::write;
  for (auto i = places.rbegin(); i != places.rend(); ++i) {
    batch.keys.push_back(std::move(xs[*i]));
    batch.values.push_back(core::pack_string(std::move(xs[*i + 1])));
  }
  batch.on_success = [done = call.done] {
    done(reply::ok());
  };
  batch.on_error = call.done;
  call.keyspace().for_each_key(std::move(batch));
}

void object(redis_call& call) {
  if (auto early = core::object_reply_without_key(call.arguments))
    return call.done(std::move(*early));
  if (auto part = core::lower(call.arguments[1]); part != "encoding") {
    call.keyspace().read(call.arguments[2],
                         [usage = core::object_usage(part),
                          done = std::move(call.done)](const client_answer& a) {
                           done(a.code != errc::none ? error_of(a.failure())
                                : a.values.empty()   ? reply{}
                                                     : usage);
                         });
    return;
  }
  call.arguments = {"object|encoding", std::move(call.arguments[2])};
  run_rewritten(std::move(call));
}

/// COVEY.GET key: the context, and all values.
void get_all(redis_call& call) {
  auto on_response = [done = std::move(call.done)](client_answer& a) {
    if (a.code != errc::none) {
      done(error_of(a.failure()));
      return;
    }
    std::vector<reply> result{reply::bulk(std::move(a.context))};
    for (auto& value : a.values)
      result.push_back(reply::bulk(std::move(value)));
    done(reply::array(std::move(result)));
  };
  call.keyspace().read(call.arguments[1], std::move(on_response),
                       read_form::siblings);
}

/// The new context: it replaces what the given one has seen.
void write_with(redis_call call, client_put body) {
  call.keyspace().write(call.arguments[1], std::move(body),
                        [done = std::move(call.done)](client_answer& a) {
                          done(a.code == errc::none
                                 ? reply::bulk(std::move(a.context))
                                 : error_of(a.failure()));
                        });
}

/// COVEY.PUT key value context [milliseconds]
void put_with(redis_call& call) {
  auto& xs = call.arguments;
  client_put body;
  body.value = std::move(xs[2]);
  body.context = xs.size() > 3 ? std::move(xs[3]) : std::string{};
  if (xs.size() > 4) {
    auto at_ms = core::expiry("px", xs[4], call.host.date_ms());
    if (xs.size() > 5 || !at_ms) {
      call.done(reply::error(core::syntax_error));
      return;
    }
    body.expires_at_ms = static_cast<uint64_t>(*at_ms);
  }
  write_with(std::move(call), std::move(body));
}

/// COVEY.DEL key context
void delete_with(redis_call& call) {
  client_put body;
  body.tombstone = true;
  body.context = std::move(call.arguments[2]);
  write_with(std::move(call), std::move(body));
}

/// Runs a DEL that cannot be atomic as reads, for the reply, and plain deletes.
void delete_plainly(const redis_call& call, std::vector<std::string> keys) {
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  // The keyspace's default for reads may need the other data centres.
  auto scope = scope_of(call.host, call.client);
  scope.level = write_level(call.host, scope);
  keyspace_client keyspace{call.host, scope};
  auto existing = std::make_shared<int64_t>(0);
  key_batch reads;
  reads.keys = std::move(keys);
  reads.on_error = call.done;
  auto deletes = reads;
  deletes.what = key_batch::action::remove;
  deletes.on_success = [existing, done = call.done] {
    done(reply::integer(*existing));
  };
  reads.consume = [existing](size_t, const client_answer& a) {
    *existing += a.values.empty() ? 0 : 1;
    return size_t{0};
  };
  reads.on_success = [keyspace, deletes = std::move(deletes)]() mutable {
    keyspace.for_each_key(std::move(deletes));
  };
  keyspace.for_each_key(std::move(reads));
}

} // namespace

void sum_over_keys(redis_call& call) {
  const auto* spec = call.spec;
  key_batch batch;
  batch.keys = take_operands(call);
  auto lacks_majority =
    [&call, scope = scope_of(call.host, call.client)](const std::string& key) {
      return allows_only_plain_writes(call.host, scope, key);
    };
  if (spec->writes
      && std::any_of(batch.keys.begin(), batch.keys.end(), lacks_majority))
    return delete_plainly(call, std::move(batch.keys));
  batch.what = spec->writes ? key_batch::action::call : key_batch::action::read;
  batch.procedure = spec->name;
  auto total = std::make_shared<int64_t>(0);
  // These commands do not look at the name of their key.
  batch.consume = [spec, total, context = call.host.local_context(),
                   line = core::argument_list{std::string{spec->name}, {}}](
                    size_t, client_answer& a) {
    auto state = state_of(a);
    *total += spec->writes
                ? core::decode_reply(a.reply).value_or(reply{}).number
                : spec->run({line, state, context}).number;
    return size_t{0};
  };
  batch.on_success = [total, done = call.done] {
    done(reply::integer(*total));
  };
  batch.on_error = call.done;
  call.keyspace().for_each_key(std::move(batch));
}

void add_key_commands(command_rows& out) {
  namespace rows = core::on_rows;
  out.insert(
    out.end(),
    {row{"mget", -2, flag::array_reply | flag::returns_reads, mget,
         core::all_keys, "get"}
       .with(rows::mget),
     row{"mset", -3, flag::write, mset, {1, -1, 2}, "set"}
       .merges_as(core::merge_action::in_port)
       .notifies("$set")
       .with(rows::mset),
     row{"object", -2, flag::read, object, {2, 2, 1}}.with(rows::object),
     {"covey.get", 2, flag::read, get_all, core::one_key},
     row{"covey.put", -3, flag::write, put_with, core::one_key}
       .merges_as(core::merge_action::in_port)
       .notifies("$set"),
     row{"covey.del", 3, flag::write, delete_with, core::one_key}.merges_as(
       core::merge_action::in_port)});
}

} // namespace covey::redis
