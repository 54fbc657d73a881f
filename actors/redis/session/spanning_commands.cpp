#include "covey/actors/redis/session/spanning_commands.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/linearizable/watch_tokens.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/key_by_key.hpp"

namespace covey::redis {

using core::reply;

bool spans_slots(const core::command_spec& spec,
                 const core::argument_list& arguments, key_group keys) {
  if (!keys.may_span() || arguments.size() < 3 || !core::runs_key_by_key(spec))
    return false;
  spec.for_each_key(arguments, [&keys](std::string_view key) {
    keys.add(key);
  });
  return keys.is_scattered();
}

size_t add_call_per_key(const core::command_spec& spec,
                        core::argument_list arguments, atomic_calls& out) {
  auto lines = core::lines_by_key(spec, std::move(arguments));
  for (auto& line : lines) {
    out.call_keys.emplace_back(line[1]);
    out.calls.push_back(std::move(line));
  }
  return lines.size();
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
