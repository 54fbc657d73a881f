#include "covey/actors/redis/commands/partition_commands.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/base/script_form.hpp"
#include "covey/actors/redis/commands/pubsub_commands.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/actors/redis/session/spanning_commands.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/key_by_key.hpp"

#include <algorithm>
#include <functional>

namespace covey::redis {

namespace {

using core::reply;

/// Of the replies that the gateway provides, and of the distinct scripts.
constexpr size_t max_bytes_at_gateway = 32 << 20;
constexpr const char* too_large_at_gateway
  = "its scripts are too large, or its replies; split the transaction";

reply discarded(const std::string& why) {
  return reply::error("EXECABORT Transaction discarded: " + why);
}

bool goes_to_leader(const redis_request& x, bool is_one_partition) {
  return runs_at_leader(*x.spec, x.arguments) || x.spec->has(flag::publishes)
         || (x.spec->runs_on_rows() && x.spec->keys.first == 0
             && is_one_partition);
}

/// StackExchange.Redis can send such a SELECT inside its transactions.
bool selects_again(const redis_request& x, size_t database) {
  return x.spec->has(flag::selects)
         && core::to_integer(x.arguments[1]) == static_cast<int64_t>(database);
}

/// The number of requests up to the last one that changes functions.
size_t count_until_function_change(const std::vector<redis_request>& requests) {
  for (auto i = requests.size(); i > 0; --i) {
    const auto& [line, spec] = requests[i - 1];
    if (!spec->has(flag::about_scripts) || !spec->has(flag::spans_workers))
      continue;
    const auto* rule = redis_commands().rules().find(*spec, line);
    if (rule != nullptr && rule->need != core::command_need::read)
      return i;
  }
  return 0;
}

/// Whether the keys of the command are scattered, and it cannot be divided into
/// independent calls. `keys` is a new group of the keyspace.
bool needs_several_slots(const redis_request& x, const key_group& keys) {
  auto own = keys;
  for (auto key : x.keys())
    own.add(key);
  // The parts of MSETNX depend on each other.
  return own.is_scattered()
         && (x.spec->has(flag::needs_absent_keys)
             || !spans_slots(*x.spec, x.arguments, keys));
}

struct block_keys {
  /// Those of all commands, and the watched ones.
  key_group all;
  /// False if a command `needs_several_slots`.
  bool is_divisible = true;
};

/// Returns an error, or nil if the transaction can be atomic.
reply check_transaction(const std::vector<redis_request>& requests,
                        size_t database, const keyspace_client& keyspace,
                        block_keys& out) {
  const auto no_keys = keyspace.group_keys();
  auto is_one_partition = keyspace.is_one_partition();
  auto& keys = out.all;
  for (const auto& x : requests) {
    if (goes_to_leader(x, is_one_partition)) {
      for (auto key : x.keys())
        keys.add(key);
      if (keys.is_scattered() && needs_several_slots(x, no_keys))
        out.is_divisible = false;
      if (!out.is_divisible && !keys.takes_any_keys())
        return reply::error(cross_slot_error);
    } else if ((x.spec->has(flag::exclusive) && !selects_again(x, database))
               || x.spec->keys.first != 0) {
      return discarded(std::string{x.spec->name}
                       + " cannot be part of a transaction on a linearizable "
                         "keyspace; send it separately");
    }
  }
  return keys.is_scattered() && !keys.may_span()
           ? reply::error(cross_slot_error)
           : reply{};
}

std::optional<std::string> first_key_of(const redis_request& x) {
  auto keys = x.keys();
  return keys.empty() ? std::nullopt : std::optional<std::string>{keys.front()};
}

/// Lets the calls of one script in a transaction share its source.
class sent_scripts {
public:
  /// If an earlier one of `calls` has the script, this turns `arguments` into a
  /// reference to it, which it returns. Otherwise it returns 0, and expects the
  /// command as the next call.
  uint32_t share(const core::command_spec& spec, core::argument_list& arguments,
                 const std::vector<core::argument_list>& calls) {
    last_ = first_calls_.end();
    if (!spec.has(flag::script)
        || (spec.has(flag::function) && key_count_error(arguments) != nullptr))
      return 0;
    auto [first, is_new]
      = first_calls_.try_emplace({&spec, arguments[1]}, calls.size());
    if (is_new) {
      last_ = first;
      return 0;
    }
    arguments[0] = calls[first->second][0];
    std::string{}.swap(arguments[1]);
    if (spec.has(flag::function))
      arguments.push_back(calls[first->second].back());
    return static_cast<uint32_t>(first->second + 1);
  }
  /// That command is not sent after all.
  void forget_last() {
    if (last_ != first_calls_.end())
      first_calls_.erase(last_);
  }

private:
  /// By command, and by source or SHA-1.
  using call_map
    = std::map<std::pair<const core::command_spec*, std::string>, size_t>;

  call_map first_calls_;
  call_map::iterator last_ = first_calls_.end();
};

struct sent_command {
  size_t position = 0;
  /// Set if the command is sent as one call for each of its keys.
  const core::command_spec* divided = nullptr;
  size_t calls = 1;
};

struct sent_message {
  size_t position = 0;
  std::string channel;
  int64_t remote_receivers = 0;
};

/// An EXEC that is ready for the leader, except for the replies that other
/// workers contribute to.
struct prepared_exec {
  explicit prepared_exec(const exec_services& services) : with(services) {}

  exec_services with;
  /// Those from `prepared` on wait for a change of functions.
  std::vector<redis_request> requests;
  size_t prepared = 0;
  /// Of the keyspace, as of EXEC.
  bool is_one_partition = false;
  key_group no_keys;
  atomic_calls body;
  std::shared_ptr<redis_client> client;
  /// Nil where the leader provides the reply.
  std::vector<reply> replies;
  /// The size of `replies` and of the scripts.
  size_t bytes = 0;
  /// The commands in `body`.
  std::vector<sent_command> sent;
  /// Those that the calls of `body` name.
  std::vector<call_source> sources;
  /// The block has waited for room for copies of them.
  bool has_waited = false;
  core::source_window::reservation copies;
  /// Counts `replies` in the clients' budget.
  core::answer_charge charge;
  /// With their positions, in reverse order. They run before the others.
  std::vector<std::pair<size_t, redis_request>> deferred;
  std::vector<sent_message> publishers;
  /// The next deferred command starts when both its predecessor has replied and
  /// the call that started it has returned.
  int awaited = 0;
  reply_to done;
};

/// Stores a reply that the leader does not provide.
void keep_reply(redis_host& host, prepared_exec& exec, size_t position,
                reply x) {
  auto charge = host.memory().charge();
  charge.resize(core::approximate_size(x));
  exec.bytes += charge.bytes();
  exec.charge.absorb(std::move(charge));
  exec.replies[position] = std::move(x);
}

/// Whether the node can keep what it has prepared.
bool can_keep(const redis_host& host, const prepared_exec& exec) {
  return exec.bytes <= max_bytes_at_gateway
         && (exec.charge.bytes() == 0
             || !host.memory().must_release(exec.charge.bytes()));
}

/// The error for a block that `can_keep` refuses.
reply too_large_error(const prepared_exec& exec) {
  return exec.bytes > max_bytes_at_gateway ? discarded(too_large_at_gateway)
                                           : out_of_memory();
}

using exec_ptr = std::shared_ptr<prepared_exec>;

reply_to finisher_of_exec(const exec_ptr& exec) {
  return [exec](reply x) {
    if (x.what != reply::kind::array)
      return exec->done(x.is_error() ? std::move(x) : reply::null_array());
    size_t next = 0;
    for (const auto& [position, divided, calls] : exec->sent) {
      auto& first = x.items.at(std::exchange(next, next + calls));
      exec->replies[position] = divided != nullptr
                                  ? join_replies(*divided, &first, calls)
                                  : std::move(first);
    }
    for (const auto& [position, channel, remote] : exec->publishers)
      if (auto& count = exec->replies[position]; !count.is_error())
        count.number = remote + exec->with.publisher.take_deliveries(channel);
    exec->done(reply::array(std::move(exec->replies)));
  };
}

void send_alone(redis_host& host, const prepared_exec& exec, atomic_calls body,
                reply_to done) {
  keyspace_client{host, scope_of(host, *exec.client)}.call_atomically(
    std::move(body), std::move(done));
}

void send_with_sources(redis_host& host, const exec_ptr& exec);

/// If a leader lacks a source, nothing is applied, and the block is sent again.
void send_with_names(redis_host& host, const exec_ptr& exec) {
  send_alone(host, *exec, exec->body, [&host, exec](reply x) {
    if (x.code() == errc::procedure_refused)
      send_with_sources(host, exec);
    else
      finisher_of_exec(exec)(std::move(x));
  });
}

void send_with_sources(redis_host& host, const exec_ptr& exec) {
  auto& window = host.calls().sources;
  auto bytes = copied_bytes(exec->sources, exec->body);
  if (window.must_wait(host.memory(), bytes))
    return window.wait([&host, exec](const request_failure* failure) {
      if (failure != nullptr)
        exec->done(error_of(*failure));
      // The requests before it have probably brought the leaders its sources.
      else if (!std::exchange(exec->has_waited, true))
        send_with_names(host, exec);
      else
        send_with_sources(host, exec);
    });
  exec->copies = window.reserve(host.memory(), bytes);
  copy_sources(exec->sources, exec->body);
  send_alone(host, *exec, std::move(exec->body), finisher_of_exec(exec));
}

void prepare_rest(redis_host& host, const exec_ptr& exec);

/// Runs them in time slices, because they can be slow, and then sends the
/// block.
void run_deferred(redis_host& host, const exec_ptr& exec) {
  while (!exec->deferred.empty() && can_keep(host, *exec)) {
    if (!host.slicer().has_time())
      return host.slicer().run(
        [&host, exec, trace = host.traces().current_id()] {
          request_traces::scope traced{host.traces(), trace};
          run_deferred(host, exec);
        });
    auto [position, request] = std::move(exec->deferred.back());
    exec->deferred.pop_back();
    exec->awaited = 2;
    auto keep = [&host, exec, i = position](reply x) {
      keep_reply(host, *exec, i, std::move(x));
      if (--exec->awaited == 0)
        run_deferred(host, exec);
    };
    auto& [arguments, spec] = request;
    exec->with.runner.run(*spec,
                          {host, *exec->client, std::move(arguments), keep});
    if (--exec->awaited > 0)
      return;
  }
  if (exec->prepared < exec->requests.size() && can_keep(host, *exec)) {
    prepare_rest(host, exec);
    return run_deferred(host, exec);
  }
  const auto& sources = exec->sources;
  if (!exec->deferred.empty() || !can_keep(host, *exec))
    exec->done(too_large_error(*exec));
  else if (sources.empty())
    send_alone(host, *exec, std::move(exec->body), finisher_of_exec(exec));
  else if (std::any_of(sources.begin(), sources.end(),
                       std::mem_fn(&call_source::is_new)))
    send_with_sources(host, exec);
  else
    send_with_names(host, exec);
}

/// Adds the command at `position`, which `goes_to_leader`, to the body.
void add_for_leader(redis_host& host, size_t position, redis_request& request,
                    sent_scripts& scripts, prepared_exec& exec) {
  auto& [arguments, spec] = request;
  auto& body = exec.body;
  if (spec->has(flag::publishes))
    exec.publishers.push_back(
      {position, arguments[1],
       remote_receivers(host, *exec.client, *spec, arguments[1])});
  auto reference = scripts.share(*spec, arguments, body.calls);
  auto sources = exec.sources.size();
  if (reference == 0)
    exec.replies[position] = exec.with.scripts.prepare_for_leader(
      *exec.client, *spec, arguments, exec.sources);
  if (exec.replies[position].is_error())
    return scripts.forget_last();
  if (spec->has(flag::script))
    exec.bytes += sources < exec.sources.size()
                    ? exec.sources.back().text->size()
                    : arguments[1].size();
  body.references.push_back(reference);
  exec.sent.push_back({position});
  if (body.keys.is_scattered())
    body.call_keys.push_back(first_key_of(request));
  body.calls.push_back(std::move(arguments));
}

/// Stops early if the block becomes too large.
void prepare_rest(redis_host& host, const exec_ptr& exec) {
  auto& requests = exec->requests;
  auto& body = exec->body;
  sent_scripts scripts;
  for (auto i = std::exchange(exec->prepared, requests.size());
       i < requests.size() && can_keep(host, *exec); ++i) {
    auto& [arguments, spec] = requests[i];
    if (spec->has(flag::spans_workers)) {
      exec->deferred.emplace_back(i, std::move(requests[i]));
      continue;
    }
    // These commands touch no data, and reply at once.
    if (!goes_to_leader(requests[i], exec->is_one_partition)) {
      exec->with.runner.run(*spec, {host, *exec->client, std::move(arguments),
                                    [&host, &exec, i](reply x) {
                                      keep_reply(host, *exec, i, std::move(x));
                                    }});
      continue;
    }
    body.writes = body.writes || spec->writes;
    if (spans_slots(*spec, arguments, exec->no_keys)) {
      exec->sent.push_back(
        {i, spec, add_call_per_key(*spec, std::move(arguments), body)});
      body.references.resize(body.calls.size());
      continue;
    }
    add_for_leader(host, i, requests[i], scripts, *exec);
  }
  requests = std::vector<redis_request>{};
  std::reverse(exec->deferred.begin(), exec->deferred.end());
}

} // namespace

void exec_at_leader(redis_call& call, const exec_services& with,
                    std::vector<redis_request> requests,
                    const watched_keys& watched) {
  auto keyspace = call.keyspace();
  const auto& ks = *keyspace.keyspace();
  block_keys keys{keyspace.group_keys()};
  for (const auto& [key, token] : watched.tokens)
    keys.all.add(key);
  if (auto error
      = check_transaction(requests, call.client.database, keyspace, keys);
      error.is_error()) {
    call.done(std::move(error));
    return;
  }
  // Such a change is no part of the block, and precedes it.
  auto changes = count_until_function_change(requests);
  for (size_t i = 0; i < changes; ++i)
    if (watched.size() > 0 || goes_to_leader(requests[i], !ks.has_slot_rules()))
      return call.done(
        discarded("a change of functions cannot follow WATCH or a command on "
                  "keys; send it first, or separately"));
  auto exec = std::make_shared<prepared_exec>(with);
  exec->is_one_partition = !ks.has_slot_rules();
  if (keys.is_divisible) {
    exec->no_keys = keyspace.group_keys();
  } else {
    // The partition of the first key finds out which others the block needs.
    auto first = keyspace.group_keys();
    first.add(keys.all.first());
    keys.all = std::move(first);
  }
  exec->replies.resize(requests.size());
  exec->sent.reserve(requests.size());
  auto& body = exec->body = {keys.all, {}, false, {{}, watched.tokens}};
  body.calls.reserve(requests.size());
  body.references.reserve(requests.size());
  exec->done = std::move(call.done);
  exec->client = call.connection->shared_client();
  exec->requests = std::move(requests);
  exec->prepared = changes;
  for (auto i = changes; i > 0; --i)
    exec->deferred.emplace_back(i - 1, std::move(exec->requests[i - 1]));
  if (!call.joins_pipeline)
    return run_deferred(call.host, exec);
  prepare_rest(call.host, exec);
  if (!can_keep(call.host, *exec))
    return exec->done(too_large_error(*exec));
  call.connection->keyspace.call_block(
    std::move(body),
    exec->publishers.empty() ? call_messages::none : call_messages::some,
    std::move(exec->sources), finisher_of_exec(exec));
}

} // namespace covey::redis
