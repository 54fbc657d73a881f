#include "covey/actors/redis/session/spanning_commands.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/linearizable/watch_tokens.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

using core::reply;

bool spans_slots(const core::command_spec& spec,
                 const core::argument_list& arguments, key_group keys) {
  if (!keys.may_span() || arguments.size() < 3
      || !(spec.has(flag::per_key | flag::array_reply) || spec.sets_pairs()))
    return false;
  spec.for_each_key(arguments, [&keys](std::string_view key) {
    keys.add(key);
  });
  return keys.is_scattered();
}

size_t add_call_per_key(const core::command_spec& spec,
                        core::argument_list arguments, atomic_calls& out) {
  auto before = out.calls.size();
  auto has_values = spec.sets_pairs();
  // One call then fails with the command's own error.
  if (has_values && arguments.size() % 2 == 0) {
    out.call_keys.emplace_back(arguments[1]);
    out.calls.push_back({arguments[0], arguments[1], {}, {}});
    return 1;
  }
  for (size_t i = 1; i < arguments.size(); ++i) {
    out.call_keys.emplace_back(arguments[i]);
    auto& line = out.calls.emplace_back();
    line.emplace_back(has_values ? "mset" : spec.name);
    line.push_back(std::move(arguments[i]));
    if (has_values)
      line.push_back(std::move(arguments[++i]));
  }
  return out.calls.size() - before;
}

reply join_replies(const core::command_spec& spec, reply* first, size_t count) {
  auto result = spec.has(flag::array_reply)         ? reply::array()
                : spec.has(flag::needs_absent_keys) ? reply::integer(1)
                : spec.sets_pairs()                 ? reply::ok()
                                                    : reply::integer(0);
  for (auto* x = first; x != first + count; ++x) {
    if (x->is_error())
      return std::move(*x);
    result.number += spec.has(flag::per_key) ? x->number : 0;
    for (auto& item : x->items)
      result.items.push_back(std::move(item));
  }
  return result;
}

void run_spanning(redis_call& call, const keyspace_client& keyspace) {
  const auto& spec = *call.spec;
  if (spec.sets_pairs() && call.arguments.size() % 2 == 0)
    return call.done(core::wrong_arity(spec.name));
  atomic_calls body{keyspace.group_keys(), {}, spec.writes};
  spec.for_each_key(call.arguments, [&](std::string_view key) {
    body.keys.add(key);
    if (spec.has(flag::needs_absent_keys))
      body.watched.tokens.emplace(key, core::absent_key_token);
  });
  add_call_per_key(spec, std::move(call.arguments), body);
  keyspace.call_atomically(
    std::move(body), [&spec, done = std::move(call.done)](reply x) {
      if (x.what == reply::kind::array)
        return done(join_replies(spec, x.items.data(), x.items.size()));
      // A key of MSETNX exists.
      done(x.is_error() ? std::move(x) : reply::integer(0));
    });
}

void read_separately(redis_call& call, const keyspace_client& keyspace,
                     const core::procedure& procedure) {
  struct progress {
    const core::command_spec& spec;
    reply_to done;
    const redis_host& host;
    std::vector<reply> replies;
    size_t missing = replies.size();
    core::answer_charge kept = host.memory().charge();
    bool has_failed = false;

    void keep(size_t index, reply x) {
      kept.resize(kept.bytes() + core::approximate_size(x));
      if (kept.bytes() > host.most_answer_bytes())
        x = reply::error("ERR the reply is too large: request fewer keys");
      else if (host.memory().must_release(kept.bytes()))
        x = out_of_memory();
      has_failed = x.is_error();
      if (has_failed) {
        replies.assign(1, x);
        kept.resize(0);
      } else {
        replies[index] = std::move(x);
      }
    }
    void add(size_t index, reply x) {
      if (!has_failed)
        keep(index, std::move(x));
      if (--missing == 0)
        done(join_replies(spec, replies.data(), replies.size()));
    }
  };
  auto count = call.arguments.size() - 1;
  auto all = std::make_shared<progress>(progress{
    *call.spec, std::move(call.done), call.host, std::vector<reply>(count)});
  for (size_t i = 0; i < count; ++i) {
    const auto& key = call.arguments[i + 1];
    auto keys = keyspace.group_keys();
    keys.add(key);
    keyspace.call(
      {procedure, {call.arguments[0], key}, call_access::reads, keys, true},
      [all, i](reply x) {
        all->add(i, std::move(x));
      });
  }
}

} // namespace covey::redis
