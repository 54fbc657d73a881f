// Commands on several keys, and those with contexts and siblings.

#include "covey/actors/redis/key_batch.hpp"
#include "covey/core/redis/arguments.hpp"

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
  return is_string ? reply::bulk(std::move(a.values.front())) : reply{};
}

/// The arguments without the name of the command.
std::vector<std::string> take_operands(redis_call& call) {
  call.arguments.erase(call.arguments.begin());
  return std::move(call.arguments);
}

void mget(redis_call& call) {
  auto batch = read_batch(call, take_operands(call));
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
  run_batch(call.host, std::move(batch));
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
    client_answer refused;
    refused.code = errc::empty_key;
    call.done(error_of(refused));
    return;
  }
  key_batch batch;
  batch.size = places.size();
  batch.request
    = [put = operation(call, client_verb::put, {}), xs = std::move(xs),
       places = std::move(places)](size_t i) mutable {
        auto place = places[places.size() - 1 - i];
        auto op = put;
        op.as<value_write>().replaces = true;
        op.key = std::move(xs[place]);
        op.as<client_put>().value = std::move(xs[place + 1]);
        return op;
      };
  batch.consume = [](size_t, client_answer&) {
    return size_t{0};
  };
  batch.on_success = [done = call.done] {
    done(reply::ok());
  };
  batch.on_error = call.done;
  run_batch(call.host, std::move(batch));
}

/// Adds up what the command answers for each key alone.
void sum(redis_call& call) {
  auto writes = changes(call.arguments);
  auto batch = read_batch(call, take_operands(call));
  if (writes)
    batch.request = [get = std::move(batch.request)](size_t i) {
      auto op = get(i);
      auto& mutate = op.emplace<client_mutate>();
      mutate.replaces = true;
      mutate.command = core::encode({"del", op.key});
      return op;
    };
  auto n = std::make_shared<int64_t>(0);
  batch.consume = [n, writes](size_t, const client_answer& a) {
    if (writes)
      *n += core::decode_reply(a.reply).value_or(reply{}).number;
    else
      *n += a.values.empty() ? 0 : 1;
    return size_t{0};
  };
  batch.on_success = [n, done = call.done] {
    done(reply::integer(*n));
  };
  run_batch(call.host, std::move(batch));
}

/// OBJECT ENCODING, REFCOUNT and IDLETIME of a key: the last two are known of
/// none.
void object(redis_call& call) {
  auto part = core::lower(call.arguments[1]);
  auto fits = call.arguments.size() == 3;
  if (fits && (part == "refcount" || part == "idletime")) {
    auto op = operation(call, client_verb::get, call.arguments[2]);
    call.host.ask({std::move(op)},
                  [n = part == "refcount" ? 1 : 0,
                   done = std::move(call.done)](auto& answers) {
                    const auto& a = answers.front();
                    done(a.code != errc::none ? error_of(a)
                         : a.values.empty()   ? reply{}
                                              : reply::integer(n));
                  });
    return;
  }
  if (!fits || part != "encoding") {
    call.done(reply::error("ERR Unknown subcommand or wrong number of "
                           "arguments for '"
                           + call.arguments[1].substr(0, 128)
                           + "'. Try OBJECT HELP."));
    return;
  }
  call.arguments = {"object|encoding", std::move(call.arguments[2])};
  run_command(std::move(call));
}

/// COVEY.GET key: the context, and all values.
void get_all(redis_call& call) {
  auto op = operation(call, client_verb::get, std::move(call.arguments[1]));
  op.latest_only = false;
  call.host.ask({std::move(op)}, [done = std::move(call.done)](auto& answers) {
    auto& a = answers.front();
    if (a.code != errc::none) {
      done(error_of(a));
      return;
    }
    std::vector<reply> result{reply::bulk(std::move(a.context))};
    for (auto& value : a.values)
      result.push_back(reply::bulk(std::move(value)));
    done(reply::array(std::move(result)));
  });
}

/// The new context: it replaces what the given one has seen.
void write_with(redis_call call, client_op op) {
  op.latest_only = false;
  call.host.ask({std::move(op)}, [done = std::move(call.done)](auto& answers) {
    auto& a = answers.front();
    done(a.code == errc::none ? reply::bulk(std::move(a.context))
                              : error_of(a));
  });
}

/// COVEY.PUT key value context [milliseconds]
void put_with(redis_call& call) {
  auto& xs = call.arguments;
  auto op = operation(call, client_verb::put, std::move(xs[1]));
  op.as<client_put>().value = std::move(xs[2]);
  op.as<client_put>().context
    = xs.size() > 3 ? std::move(xs[3]) : std::string{};
  if (xs.size() > 4) {
    auto at_ms = core::expiry("px", xs[4], call.host.date_ms());
    if (xs.size() > 5 || !at_ms) {
      call.done(reply::error(core::syntax_error));
      return;
    }
    op.as<value_write>().expires_at_ms = static_cast<uint64_t>(*at_ms);
  }
  write_with(std::move(call), std::move(op));
}

/// COVEY.DEL key context
void delete_with(redis_call& call) {
  auto op = operation(call, client_verb::put, std::move(call.arguments[1]));
  op.as<client_put>().tombstone = true;
  op.as<client_put>().context = std::move(call.arguments[2]);
  write_with(std::move(call), std::move(op));
}

} // namespace

void add_key_commands(redis_command_table& out) {
  for (const redis_command& x :
       {redis_command{"mget", -2, false, 1, -1, 1, mget},
        {"mset", -3, true, 1, -1, 2, mset},
        {"del", -2, true, 1, -1, 1, sum},
        {"unlink", -2, true, 1, -1, 1, sum},
        {"exists", -2, false, 1, -1, 1, sum},
        {"touch", -2, false, 1, -1, 1, sum},
        {"object", -2, false, 2, 2, 1, object},
        {"covey.get", 2, false, 1, 1, 1, get_all},
        {"covey.put", -3, true, 1, 1, 1, put_with},
        {"covey.del", 3, true, 1, 1, 1, delete_with}})
    out.emplace(x.name, x);
}

} // namespace covey::redis
