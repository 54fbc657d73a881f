// EVAL, EVALSHA and SCRIPT.

#include "covey/actors/redis/redis_host.hpp"
#include "covey/actors/redis/scripts.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/messages/network/digest.hpp"

namespace covey::redis {

namespace {

using core::reply;

reply load_script(redis_host& host, const std::string& source) {
  if (auto why = why_no_script(source); !why.empty())
    return reply::error(std::move(why));
  auto sha = network::sha1(source);
  if (!host.scripts().load(sha, source))
    return reply::error("OOM too many loaded scripts: run SCRIPT FLUSH, and "
                        "pass varying values as arguments");
  return reply::bulk(std::move(sha));
}

/// `arguments` are those of EVAL.
void run(redis_call call) {
  auto keys = core::to_integer(call.arguments[2]);
  auto error = !keys       ? core::not_an_integer
               : *keys < 0 ? "ERR Number of keys can't be negative"
               : static_cast<size_t>(*keys) + 3 > call.arguments.size()
                 ? "ERR Number of keys can't be greater than number of args"
               : *keys > 1 ? "ERR scripts of several keys are not supported: "
                             "their homes may be different nodes"
                           : nullptr;
  if (error != nullptr) {
    call.done(reply::error(error));
    return;
  }
  auto reads_only = call.arguments.front() == "eval_ro";
  if (*keys == 1 && !reads_only) {
    auto key = call.arguments[3];
    update(std::move(call), std::move(key));
    return;
  }
  if (*keys == 0) {
    // Other clients get a turn between the scripts of a transaction, too.
    call.host.slicer().run([&host = call.host,
                            arguments = std::move(call.arguments),
                            done = std::move(call.done)] {
      core::value_state none;
      done(run_script(arguments, none, context_of(host)));
    });
    return;
  }
  auto key = call.arguments[3];
  read(std::move(call), std::move(key), run_script);
}

/// Also EVAL_RO.
void eval(redis_call& call) {
  auto& name = call.arguments.front();
  name = core::lower(name);
  call.host.scripts().remember(network::sha1(call.arguments[1]),
                               call.arguments[1]);
  run(std::move(call));
}

/// Also EVALSHA_RO.
void evalsha(redis_call& call) {
  const auto* source = call.host.scripts().find(core::lower(call.arguments[1]));
  if (source == nullptr) {
    call.done(reply::error("NOSCRIPT No matching script. Please use EVAL."));
    return;
  }
  auto& name = call.arguments.front();
  name = core::lower(name) == "evalsha_ro" ? "eval_ro" : "eval";
  call.arguments[1] = *source;
  run(std::move(call));
}

void script(redis_call& call) {
  auto part = core::lower(call.arguments[1]);
  auto& known = call.host.scripts();
  if (part == "load" && call.arguments.size() == 3) {
    call.done(load_script(call.host, call.arguments[2]));
  } else if (part == "exists") {
    std::vector<reply> result;
    for (size_t i = 2; i < call.arguments.size(); ++i)
      result.push_back(reply::integer(
        known.find(core::lower(call.arguments[i])) != nullptr ? 1 : 0));
    call.done(reply::array(std::move(result)));
  } else if (part == "flush"
             && (call.arguments.size() == 2
                 || (call.arguments.size() == 3
                     && (core::lower(call.arguments[2]) == "sync"
                         || core::lower(call.arguments[2]) == "async")))) {
    known.clear();
    call.done(reply::ok());
  } else {
    call.done(reply::error("ERR unknown subcommand '"
                           + call.arguments[1].substr(0, 128)
                           + "'. Try SCRIPT HELP."));
  }
}

} // namespace

void add_script_commands(redis_command_table& out) {
  for (const redis_command& x :
       {redis_command{"eval", -3, true, -3, 0, 0, eval},
        {"evalsha", -3, true, -3, 0, 0, evalsha},
        {"eval_ro", -3, false, -3, 0, 0, eval},
        {"evalsha_ro", -3, false, -3, 0, 0, evalsha},
        {"script", -2, false, 0, 0, 0, script}})
    out.emplace(x.name, x);
}

} // namespace covey::redis
