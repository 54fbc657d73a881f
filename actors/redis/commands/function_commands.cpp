// FUNCTION, FCALL and FCALL_RO.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/catalog_change.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/script_commands.hpp"
#include "covey/actors/redis/commands/script_runner.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/rdb/payload.hpp"
#include "covey/core/redis/subcommands.hpp"

namespace covey::redis {

namespace {

using core::function_catalog;
using core::lower;
using core::reply;

void change(redis_call& call, function_cache& cache, catalog_edit edit,
            reply result = reply::ok()) {
  std::make_shared<catalog_change>(call, cache, std::move(edit),
                                   std::move(result))
    ->start();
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
  auto name = reply::bulk(library.name);
  change(call, cache,
         {{std::move(library)}, conflict_rule(call, line.size() > 3)},
         std::move(name));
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
  catalog_edit edit{
    {}, conflict_rule(call, policy == "replace"), {}, policy == "flush", true};
  for (auto& source : sources)
    edit.added.push_back({{}, std::move(source)});
  change(call, cache, std::move(edit));
}

void function_delete(redis_call& call, function_cache& cache) {
  change(call, cache, {{}, {}, call.arguments[2]});
}

void function_flush(redis_call& call, function_cache& cache) {
  const auto& line = call.arguments;
  if (line.size() > 3)
    return call.done(core::misused_subcommand(line));
  if (line.size() == 3 && lower(line[2]) != "sync" && lower(line[2]) != "async")
    return call.done(
      reply::error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"));
  change(call, cache, {{}, {}, {}, true});
}

/// Replies with `describe(catalog)`.
template <class F>
void report_catalog(redis_call& call, function_cache& cache, F describe) {
  read_catalog(call.host, cache, scope_of(call.host, call.client).keyspace,
               call.done,
               [describe, done = call.done](const function_cache::copy& x) {
                 done(describe(x.index->catalog()));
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

/// Lists the libraries that FCALL finds, also those of database 0.
struct library_list : std::enable_shared_from_this<library_list> {
  library_list(redis_call& call, function_cache& from)
    : host(call.host), cache(from),
      keyspaces(function_keyspaces(call.host, call.client)),
      done(std::move(call.done)) {}

  void read(size_t next) {
    if (next == keyspaces.size()) {
      auto result = reply::array();
      for (auto& [name, description] : found)
        result.items.push_back(std::move(description));
      return done(glob.exhausted()
                    ? reply::error(core::bounded_glob::too_complex)
                    : std::move(result));
    }
    read_catalog(host, cache, keyspaces[next], done,
                 [self = shared_from_this(), next](const auto& copy) {
                   self->add(copy.index->catalog());
                   self->read(next + 1);
                 });
  }

  void add(const function_catalog& catalog) {
    for (const auto& [name, library] : catalog.libraries)
      if (found.count(name) == 0 && glob.matches(pattern, lower(name)))
        found.emplace(name, describe_library(library, with_code));
  }

  redis_host& host;
  function_cache& cache;
  std::vector<uint32_t> keyspaces;
  reply_to done;
  std::string pattern;
  bool with_code = false;
  core::bounded_glob glob;
  std::map<std::string, reply> found;
};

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
  auto list = std::make_shared<library_list>(call, cache);
  list->pattern = pattern.value_or("*");
  list->with_code = with_code;
  list->read(0);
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
  out.emplace_back("function", -2, flag::spans_workers | flag::about_scripts,
                   function_command);
}

} // namespace covey::redis
