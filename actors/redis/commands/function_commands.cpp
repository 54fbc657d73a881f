// FUNCTION, FCALL and FCALL_RO.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/script_commands.hpp"
#include "covey/actors/redis/commands/script_runner.hpp"
#include "covey/actors/redis/lua/lua_interpreter.hpp"
#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/actors/redis/services/script_exchange.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/linearizable/catalog_commands.hpp"
#include "covey/core/redis/rdb/payload.hpp"
#include "covey/core/redis/subcommands.hpp"

namespace covey::redis {

namespace {

using core::function_catalog;
using core::lower;
using core::reply;

/// Each failed attempt means that another client's change has succeeded.
constexpr uint32_t max_catalog_attempts = 100;

/// A change of one keyspace's libraries.
struct catalog_change {
  catalog_change(redis_call& call, function_cache& functions, reply on_success)
    : host(call.host), cache(functions),
      keyspace(scope_of(host, call.client).keyspace),
      result(std::move(on_success)), done(std::move(call.done)) {}

  redis_host& host;
  function_cache& cache;
  uint32_t keyspace;
  reply result;
  reply_to done;
  /// Those before `compiled` have their names and functions.
  std::vector<core::function_library> added;
  size_t compiled = 0;
  /// Returns an error, or nil.
  std::function<reply(function_catalog&, const catalog_change&)> edit;
  uint32_t attempts = 0;
  /// For the copy of all libraries in the request that is in flight.
  core::source_window::reservation copies;
};

using change_ptr = std::shared_ptr<catalog_change>;

/// Passes a new copy of the catalog to `use`, or an error to `done`.
void read_catalog(redis_host& host, function_cache& cache, uint32_t keyspace,
                  const reply_to& done,
                  std::function<void(const function_cache::copy&)> use) {
  auto finish = [&cache, keyspace, done, use = std::move(use)] {
    const auto& copy = cache.copy_of(keyspace);
    if (copy.error.is_error())
      done(copy.error);
    else
      use(copy);
  };
  // One read serves many commands, and each may copy all libraries. The port
  // enforces its memory budget between time slices.
  cache.read(keyspace, [&host, finish = std::move(finish)] {
    host.slicer().run(finish);
  });
}

void apply_change(const change_ptr& x);

/// Returns false if the change must wait for room. It is then applied again.
bool reserve_copy(const change_ptr& x, const function_catalog& next) {
  size_t bytes = 0;
  for (const auto& [name, library] : next.libraries)
    bytes += library.source.size();
  auto& window = x->host.calls().sources;
  const auto& memory = x->host.memory();
  if (x->copies || !window.must_wait(memory, bytes)) {
    x->copies = window.reserve(memory, bytes);
    return true;
  }
  window.wait([x, &window, &memory, bytes](const request_failure* failure) {
    if (failure != nullptr)
      return x->done(error_of(*failure));
    x->copies = window.reserve(memory, bytes);
    apply_change(x);
  });
  return false;
}

void finish_change(const change_ptr& x, const reply& outcome) {
  if (!outcome.is_error() && outcome.number == 0)
    return ++x->attempts < max_catalog_attempts
             ? apply_change(x)
             : x->done(reply::error(
               "TRYAGAIN other clients keep changing the functions"));
  if (outcome.is_error() && !may_have_applied(outcome))
    return x->done(outcome);
  x->copies = nullptr;
  announce_functions(x->host, [x, outcome] {
    x->done(outcome.is_error() ? outcome : x->result);
  });
}

void apply_change(const change_ptr& x) {
  read_catalog(x->host, x->cache, x->keyspace, x->done,
               [x](const function_cache::copy& old) {
                 auto next = old.catalog;
                 if (auto error = x->edit(next, *x); error.is_error())
                   return x->done(std::move(error));
                 if (next.has_same_libraries(old.catalog))
                   return x->done(x->result);
                 if (!reserve_copy(x, next))
                   return;
                 next.version = x->host.random() | 1;
                 x->cache.call_store(
                   x->keyspace,
                   {std::string{core::function_store::write_command},
                    old.version, encode(next)},
                   [x](const reply& outcome) {
                     finish_change(x, outcome);
                   });
               });
}

/// Compiles one library in each time slice.
void compile_and_apply(const change_ptr& x) {
  if (x->compiled == x->added.size())
    return apply_change(x);
  x->host.slicer().run([x] {
    auto& library = x->added[x->compiled++];
    library.id = x->host.random();
    auto error = read_library_header(library);
    if (!error.is_error())
      error = list_functions(library.script(), library.functions);
    if (error.is_error())
      x->done(std::move(error));
    else
      compile_and_apply(x);
  });
}

function_catalog::conflict conflict_rule(const redis_call& call,
                                         bool replaces) {
  return replaces ? function_catalog::conflict::replace
         : call.client.is_on_cluster_port
           ? function_catalog::conflict::accept_equal
           : function_catalog::conflict::refuse;
}

void function_load(redis_call& call, function_cache& cache) {
  auto& line = call.arguments;
  for (size_t i = 2; i + 1 < line.size(); ++i)
    if (lower(line[i]) != "replace")
      return call.done(
        reply::error("ERR Unknown option given: " + line[i].substr(0, 128)));
  core::function_library library{{}, std::move(line.back())};
  if (auto error = read_library_header(library); error.is_error())
    return call.done(std::move(error));
  auto x
    = std::make_shared<catalog_change>(call, cache, reply::bulk(library.name));
  x->added.push_back(std::move(library));
  x->edit = [rule = conflict_rule(call, line.size() > 3)](
              function_catalog& catalog, const catalog_change& change) {
    return catalog.add(change.added, rule);
  };
  compile_and_apply(x);
}

void function_restore(redis_call& call, function_cache& cache) {
  const auto& line = call.arguments;
  if (line.size() > 4)
    return call.done(core::misused_subcommand(line));
  auto policy = line.size() == 4 ? lower(line[3]) : "append";
  if (policy != "append" && policy != "replace" && policy != "flush")
    return call.done(
      reply::error("ERR Wrong restore policy given, value should "
                   "be either FLUSH, APPEND or REPLACE."));
  std::vector<std::string> sources;
  auto status = core::rdb::decode_libraries(line[2], sources);
  if (status == core::rdb::payload_status::wrong_version_or_checksum)
    return call.done(
      reply::error("ERR DUMP payload version or checksum are wrong"));
  if (status != core::rdb::payload_status::ok
      || sources.size() > function_catalog::max_libraries)
    return call.done(reply::error(
      "ERR the payload is not from FUNCTION DUMP, or has too many libraries"));
  auto x = std::make_shared<catalog_change>(call, cache, reply::ok());
  for (auto& source : sources)
    x->added.push_back({{}, std::move(source)});
  x->edit = [rule = conflict_rule(call, policy == "replace"),
             flushes = policy == "flush"](function_catalog& catalog,
                                          const catalog_change& change) {
    if (flushes)
      catalog.libraries.clear();
    return catalog.add(change.added, rule);
  };
  compile_and_apply(x);
}

void function_delete(redis_call& call, function_cache& cache) {
  auto x = std::make_shared<catalog_change>(call, cache, reply::ok());
  // A cluster client sends the command to each master.
  x->edit
    = [name = call.arguments[2], may_be_gone = call.client.is_on_cluster_port](
        function_catalog& catalog, const catalog_change&) {
        return catalog.libraries.erase(name) > 0 || may_be_gone
                 ? reply{}
                 : reply::error("ERR Library not found");
      };
  apply_change(x);
}

void function_flush(redis_call& call, function_cache& cache) {
  const auto& line = call.arguments;
  if (line.size() > 3)
    return call.done(core::misused_subcommand(line));
  if (line.size() == 3 && lower(line[2]) != "sync" && lower(line[2]) != "async")
    return call.done(
      reply::error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"));
  auto x = std::make_shared<catalog_change>(call, cache, reply::ok());
  x->edit = [](function_catalog& catalog, const catalog_change&) {
    catalog.libraries.clear();
    return reply{};
  };
  apply_change(x);
}

/// Replies with `describe(catalog)`.
template <class F>
void report_catalog(redis_call& call, function_cache& cache, F describe) {
  read_catalog(call.host, cache, scope_of(call.host, call.client).keyspace,
               call.done,
               [describe, done = call.done](const function_cache::copy& x) {
                 done(describe(x.catalog));
               });
}

reply describe_library(const core::function_library& library, bool with_code) {
  auto functions = reply::array();
  for (const auto& x : library.functions) {
    auto flags = reply::set({});
    for (size_t i = 0; i < core::function_flag_names.size(); ++i)
      if ((x.flags >> i & 1) != 0)
        flags.items.push_back(
          reply::status(std::string{core::function_flag_names[i]}));
    functions.items.push_back(reply::map(
      {reply::bulk("name"), reply::bulk(x.name), reply::bulk("description"),
       x.description ? reply::bulk(*x.description) : reply{},
       reply::bulk("flags"), std::move(flags)}));
  }
  auto result
    = reply::map({reply::bulk("library_name"), reply::bulk(library.name),
                  reply::bulk("engine"), reply::bulk("LUA"),
                  reply::bulk("functions"), std::move(functions)});
  if (with_code)
    result.items.insert(result.items.end(), {reply::bulk("library_code"),
                                             reply::bulk(library.source)});
  return result;
}

void function_list(redis_call& call, function_cache& cache) {
  const auto& line = call.arguments;
  auto with_code = false;
  std::optional<std::string> pattern;
  for (size_t i = 2; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "withcode" && !with_code)
      with_code = true;
    else if (option != "libraryname" || pattern)
      return call.done(
        reply::error("ERR Unknown argument " + line[i].substr(0, 128)));
    else if (++i == line.size())
      return call.done(reply::error("ERR library name argument was not given"));
    else
      pattern = lower(line[i]);
  }
  report_catalog(
    call, cache,
    [with_code,
     names = pattern.value_or("*")](const function_catalog& catalog) {
      auto result = reply::array();
      core::bounded_glob glob;
      for (const auto& [name, library] : catalog.libraries)
        if (glob.matches(names, lower(name)))
          result.items.push_back(describe_library(library, with_code));
      return glob.exhausted() ? reply::error(core::bounded_glob::too_complex)
                              : result;
    });
}

void function_dump(redis_call& call, function_cache& cache) {
  report_catalog(call, cache, [](const function_catalog& catalog) {
    std::vector<std::string> sources;
    sources.reserve(catalog.libraries.size());
    for (const auto& [name, library] : catalog.libraries)
      sources.push_back(library.source);
    return reply::bulk(core::rdb::encode_libraries(sources));
  });
}

void function_stats(redis_call& call, function_cache& cache) {
  report_catalog(call, cache, [](const function_catalog& catalog) {
    size_t functions = 0;
    for (const auto& [name, library] : catalog.libraries)
      functions += library.functions.size();
    auto counts = reply::map(
      {reply::bulk("libraries_count"),
       reply::integer(static_cast<int64_t>(catalog.libraries.size())),
       reply::bulk("functions_count"),
       reply::integer(static_cast<int64_t>(functions))});
    return reply::map({reply::bulk("running_script"), reply{},
                       reply::bulk("engines"),
                       reply::map({reply::bulk("LUA"), std::move(counts)})});
  });
}

void function_help(redis_call& call) {
  call.done(core::list_subcommands(
    {"DELETE library", "DUMP", "FLUSH [ASYNC|SYNC]", "KILL",
     "LIST [LIBRARYNAME pattern] [WITHCODE]", "LOAD [REPLACE] source",
     "RESTORE payload [FLUSH|APPEND|REPLACE]", "STATS"}));
}

void function_command(redis_call& call) {
  struct subcommand {
    size_t min_arguments;
    size_t max_arguments;
    void (*run)(redis_call&);
  };
  static const std::map<std::string, subcommand> all{
    {"delete", {3, 3, handle<function_delete>}},
    {"dump", {2, 2, handle<function_dump>}},
    {"flush", {2, SIZE_MAX, handle<function_flush>}},
    {"help", {2, 2, function_help}},
    {"kill", {2, 2, kill_scripts}},
    {"list", {2, SIZE_MAX, handle<function_list>}},
    {"load", {3, SIZE_MAX, handle<function_load>}},
    {"restore", {3, SIZE_MAX, handle<function_restore>}},
    {"stats", {2, 2, handle<function_stats>}}};
  auto i = all.find(lower(call.arguments[1]));
  auto count = call.arguments.size();
  if (i == all.end())
    call.done(core::unknown_subcommand(call.arguments));
  else if (count < i->second.min_arguments || count > i->second.max_arguments)
    call.done(core::wrong_arity("function|" + i->first));
  else if (!has_leaders(call.host, scope_of(call.host, call.client).keyspace))
    call.done(needs_linearizable(*call.spec));
  else
    i->second.run(call);
}

} // namespace

void add_function_commands(command_rows& out) {
  constexpr auto calls = flag::script | flag::by_hash | flag::function;
  constexpr core::key_positions counted_keys{-3, 0, 0};
  out.emplace_back("fcall", -3, calls | flag::write, run_script_on_rows,
                   counted_keys);
  out.emplace_back("fcall_ro", -3, calls, run_script_on_rows, counted_keys);
  out.emplace_back("function", -2, flag::exclusive | flag::about_scripts,
                   function_command);
}

} // namespace covey::redis
