// EVAL, EVALSHA and SCRIPT.

#include "covey/actors/redis/commands/script_commands.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/base/script_form.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/script_runner.hpp"
#include "covey/actors/redis/lua/lua_interpreter.hpp"
#include "covey/actors/redis/services/script_exchange.hpp"
#include "covey/actors/redis/session/command_runner.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"
#include "covey/messages/network/digest.hpp"

namespace covey::redis {

namespace {

using core::reply;

constexpr const char* no_running_script
  = "NOTBUSY No scripts in execution right now.";

reply load_script(known_scripts& known, const std::string& user,
                  const std::string& source) {
  if (auto why = compile_error(source); !why.empty())
    return reply::error(std::move(why));
  auto sha = network::sha1(source);
  if (!known.load(user, sha, source))
    return out_of_memory("OOM too many loaded scripts: run SCRIPT FLUSH, and "
                         "pass varying values as arguments");
  return reply::bulk(std::move(sha));
}

/// `call.arguments` has the source.
void run_with_source(redis_call& call, command_runner& runner) {
  call.arguments.front() = call.spec->single_key_form;
  auto keys = core::to_integer(call.arguments[2]);
  const auto* error = key_count_error(call.arguments);
  if (error == nullptr && *keys > 1)
    error
      = "ERR scripts with several keys are not supported by this keyspace's "
        "policy: use one script per key, or a linearizable keyspace from "
        "'covey keyspace add NAME --serves redis:N'";
  if (error != nullptr) {
    call.done(reply::error(error));
    return;
  }
  if (*keys == 1 && call.spec->writes) {
    auto key = call.arguments[3];
    runner.update(std::move(call), std::move(key));
    return;
  }
  if (*keys == 0) {
    // Other clients get a turn between the scripts of a transaction, too.
    call.host.slicer().run([&host = call.host, spec = call.spec,
                            arguments = std::move(call.arguments),
                            done = std::move(call.done)] {
      core::value_state none;
      done(run_script(*spec, {arguments, none, host.local_context()}));
    });
    return;
  }
  auto key = call.arguments[3];
  read(std::move(call), std::move(key), run_script);
}

/// The replicas of a leaderless keyspace cannot ask for a script, so each call
/// carries a copy.
void run_with_copy(redis_call call, command_runner& runner,
                   const call_source& source) {
  auto& host = call.host;
  auto& window = host.calls().sources;
  if (window.must_wait(host.memory(), source.text->size()))
    return window.wait(
      [&host, &runner, client = call.client, spec = call.spec, source,
       arguments = std::move(call.arguments),
       done = std::move(call.done)](const request_failure* failure) mutable {
        if (failure != nullptr)
          return done(error_of(*failure));
        run_with_copy({host, client, std::move(arguments), std::move(done),
                       nullptr, false, spec},
                      runner, source);
      });
  if (auto copies = window.reserve(host.memory(), source.text->size()))
    call.done = [copies, done = std::move(call.done)](reply x) {
      done(std::move(x));
    };
  copy_source(source, call.arguments[1]);
  run_with_source(call, runner);
}

/// EVAL, EVALSHA and their read-only forms, in a leaderless keyspace.
void eval(redis_call& call, script_calls& scripts, command_runner& runner) {
  call_source named;
  if (!scripts.resolve_script(*call.spec, call.arguments, call.client,
                              call.spec->has(flag::by_hash) ? &named : nullptr))
    call.done(reply::error(no_such_script));
  else if (named.text != nullptr)
    run_with_copy(std::move(call), runner, named);
  else
    run_with_source(call, runner);
}

reply find_scripts(known_scripts& known,
                   const std::vector<std::string>& arguments) {
  std::vector<reply> result;
  for (size_t i = 2; i < arguments.size(); ++i)
    result.push_back(
      reply::integer(known.find(core::lower(arguments[i])) != nullptr ? 1 : 0));
  return reply::array(std::move(result));
}

reply flush_scripts(known_scripts& known,
                    const std::vector<std::string>& arguments) {
  auto mode = arguments.size() == 2 ? "sync" : core::lower(arguments[2]);
  if (arguments.size() > 3 || (mode != "sync" && mode != "async"))
    return reply::error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  known.clear();
  return reply::ok();
}

reply script_subcommand(known_scripts& known, const std::string& user,
                        const std::vector<std::string>& arguments) {
  auto name = core::lower(arguments[1]);
  auto count = arguments.size();
  if (name == "flush")
    return flush_scripts(known, arguments);
  if (name == "load" && count == 3)
    return load_script(known, user, arguments[2]);
  if (name == "exists" && count >= 3)
    return find_scripts(known, arguments);
  if (name == "kill" && count == 2)
    return reply::error(no_running_script);
  if (name == "help")
    return core::list_subcommands(
      {"EXISTS sha1 [sha1 ...]", "FLUSH [ASYNC|SYNC]", "KILL", "LOAD source"});
  if (name == "load" || name == "exists" || name == "kill")
    return core::wrong_arity("script|" + name);
  return core::unknown_subcommand(arguments);
}

void script(redis_call& call, known_scripts& known) {
  // A command inside MULTI has no connection, and must reply at once.
  if (call.connection != nullptr && call.arguments.size() == 2
      && core::lower(call.arguments[1]) == "kill")
    return kill_scripts(call);
  const auto& line = call.arguments;
  const auto& user = call.client.rights->user();
  auto name = core::lower(line[1]);
  // Some clients load a script before each call.
  auto adds_script
    = name == "load" && known.find(network::sha1(line.back())) == nullptr;
  auto result = script_subcommand(known, user, line);
  if ((!adds_script && name != "flush") || result.is_error()
      || call.client.is_on_cluster_port)
    return call.done(std::move(result));
  auto waits = call.connection != nullptr;
  auto finish = [waits, result, done = call.done] {
    if (waits)
      done(result);
  };
  if (adds_script)
    load_script_at_peers(call.host, user, line.back(), std::move(finish));
  else
    flush_scripts_of_peers(call.host, std::move(finish));
  if (!waits)
    call.done(std::move(result));
}

} // namespace

void kill_scripts(redis_call& call) {
  struct progress {
    size_t left = 0;
    reply result = reply::error(no_running_script);
  };
  auto databases = call.host.databases().size();
  auto all = std::make_shared<progress>(progress{databases});
  for (size_t i = 0; i < databases; ++i)
    keyspace_of(call.host, i, holds_requests(call.client))
      .kill_scripts([all, done = call.done](reply x) {
        if (!x.is_error() && x.number > 0)
          all->result = reply::ok();
        else if (x.is_error() && all->result.is_error())
          all->result = std::move(x);
        if (--all->left == 0)
          done(std::move(all->result));
      });
}

void add_script_commands(command_rows& out) {
  using rights = script_form::rights;
  for (auto may : {rights::reads, rights::writes, rights::may_flush})
    for (auto is_named : {false, true}) {
      auto flags = flag::script | (is_named ? flag::by_hash : flag::read)
                   | (may == rights::reads ? flag::read : flag::write)
                   | (may == rights::writes ? flag::hidden : flag::read);
      out.push_back(row{script_form{may, is_named}.procedure_name(),
                        -3,
                        flags,
                        handle<eval>,
                        {-3, 0, 0},
                        may == rights::reads ? "eval_ro" : "eval"}
                      .with(run_script_on_rows));
    }
  out.emplace_back("script", -2, flag::ordered | flag::about_scripts,
                   handle<script>);
}

} // namespace covey::redis
