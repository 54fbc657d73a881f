// Commands on several keys, and those with contexts and siblings.

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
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

void mget(redis_call& call) {
  key_batch batch;
  batch.keys = call.take_operands();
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
  auto xs = call.take_operands();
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

void object(redis_call& call, command_runner& runner) {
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
  runner.run_rewritten(std::move(call));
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

} // namespace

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
     row{"object", -2, flag::read, handle<object>, {2, 2, 1}}.with(
       rows::object),
     {"covey.get", 2, flag::read, get_all, core::one_key},
     row{"covey.put", -3, flag::write, put_with, core::one_key}
       .merges_as(core::merge_action::in_port)
       .notifies("$set"),
     row{"covey.del", 3, flag::write, delete_with, core::one_key}.merges_as(
       core::merge_action::in_port)});
}

} // namespace covey::redis
