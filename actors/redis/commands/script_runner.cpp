#include "covey/actors/redis/commands/script_runner.hpp"

#include "covey/actors/redis/base/function_index.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/base/redis_request.hpp"
#include "covey/actors/redis/base/script_form.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/actors/redis/lua/lua_interpreter.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/catalog_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/pack_arguments.hpp"
#include "covey/core/redis/script_header.hpp"

namespace covey::redis {

namespace {

using core::reply;

/// A script on one value blocks the event loop, and may run more than once.
constexpr script_limits value_script_limits{64 << 20, 20'000};
/// A script on rows may move the whole backlog of a queue.
constexpr size_t max_row_script_bytes = 256 << 20;
/// Applies if loading the script takes too long, or if there is no meter.
constexpr uint64_t max_unmetered_script_us = 100'000;

constexpr const char* not_allowed_in_script
  = "ERR This Redis command is not allowed from script";
constexpr const char* write_in_read_only_script
  = "ERR Write commands are not allowed from read-only scripts.";

/// What a script works on in a keyspace that is not linearizable.
struct one_value {
  std::optional<std::string_view> key;
  core::value_state& state;
  const core::command_context& context;
};

/// The error for a command line that no keyspace runs in a script, or null.
const char* refusal_in_script(const core::command_spec* command,
                              size_t arguments, bool reads_only) {
  if (command == nullptr || command->has(flag::hidden))
    return "ERR Unknown Redis command called from script";
  if (!command->accepts_count(arguments))
    return "ERR Wrong number of args calling Redis command from script";
  if (command->has(flag::script)
      || (command->run == nullptr && !command->runs_on_rows()
          && command->single_key_form.empty()))
    return not_allowed_in_script;
  return reads_only && command->has(flag::write | flag::publishes)
           ? write_in_read_only_script
           : nullptr;
}

reply call_on_value(one_value& x, std::vector<std::string>& arguments,
                    bool reads_only) {
  const auto* command = redis_commands().find(arguments.front());
  if (const auto* error
      = refusal_in_script(command, arguments.size(), reads_only))
    return reply::error(error);
  if (!command->single_key_form.empty()
      && command->keys_in(arguments).size() == 1) {
    arguments.front() = command->single_key_form;
    auto found = call_on_value(x, arguments, reads_only);
    if (!command->has(flag::array_reply))
      return found;
    if (found.is_error() && found.text.rfind("WRONGTYPE", 0) == 0)
      found = reply{};
    return found.is_error() ? found : reply::array({std::move(found)});
  }
  if (command->run == nullptr)
    return needs_linearizable(*command);
  if (!command->is_value_command())
    return core::execute_command(*command, {arguments, x.state, x.context});
  if (command->has(flag::per_key) && arguments.size() != 2)
    return reply::error("ERR a command in a script must have exactly one key");
  if (!x.key || arguments.size() < 2 || arguments[1] != *x.key)
    return reply::error("ERR Script attempted to access a key that it has not "
                        "declared: "
                        + (arguments.size() > 1 ? arguments[1].substr(0, 128)
                                                : std::string{"none"}));
  core::pack_arguments(arguments);
  return core::execute_command(*command, {arguments, x.state, x.context});
}

/// PUBSUB. A leader knows the numbers of subscribers, but not the channels.
reply survey_in_script(const core::database& db,
                       const core::command_line& line) {
  auto part = core::lower(line[1]);
  if (part != "numsub" && part != "shardnumsub")
    return reply::error("ERR a script can use PUBSUB only with NUMSUB and "
                        "SHARDNUMSUB");
  const auto& context = db.context();
  auto result = reply::array();
  for (size_t i = 2; i < line.size(); ++i) {
    result.items.push_back(reply::bulk(line[i]));
    result.items.push_back(
      reply::integer(context.audience == nullptr
                       ? 0
                       : context.audience->count_subscribers(
                         context.keyspace, line[i], part == "shardnumsub")));
  }
  return result;
}

/// A valid command that `runs_on_rows`.
reply run_on_rows(core::database& db, const core::command_spec& command,
                  const core::command_line& line, core::reply_sink* sink) {
  auto result = core::on_rows::run(command, db, line, sink);
  const auto& context = db.context();
  if (db.status() != core::operation_status::ok)
    result = reply::error("ERR " + db.error());
  else if (command.has(flag::publishes) && !result.is_error()
           && context.audience != nullptr)
    result.number
      = context.audience->count(context.keyspace, db.events().messages.back());
  return result;
}

reply call_on_rows(core::database& db, const core::command_spec* command,
                   const core::command_line& line, bool reads_only,
                   core::reply_sink* sink) {
  if (command != nullptr && command->has(flag::about_pubsub)
      && command->accepts_count(line.size()))
    return survey_in_script(db, line);
  if (const auto* error = refusal_in_script(command, line.size(), reads_only))
    return reply::error(error);
  if (!command->runs_on_rows() && command->run == nullptr)
    return reply::error(not_allowed_in_script);
  if (!command->runs_on_rows()) {
    core::value_state none;
    return core::execute_command(*command,
                                 {line, none, db.next_command_context()});
  }
  const auto& context = db.context();
  if (command->keys.first == 0 && !command->has(flag::publishes)
      && (context.end_slot - context.first_slot != core::slot_count
          || context.split.may_split))
    return reply::error("ERR a script can use this command only in a keyspace "
                        "with one partition that does not allow splits");
  return run_on_rows(db, *command, line, sink);
}

/// The source that the current pipeline has brought for this SHA-1.
std::optional<std::string_view> source_in_request(core::database& db,
                                                  std::string_view sha) {
  if (const auto* sources = db.notes().sources)
    for (const auto& [name, text] : *sources)
      if (name == sha)
        return text;
  return std::nullopt;
}

/// As in `script_request`.
struct script_code {
  core::script_header header;
  std::string_view sha;
  std::string_view source;
};

reply run_code(core::database& db, const core::command_spec& spec,
               const core::command_line& arguments, const script_code& code) {
  reply_limits of_reply;
  // As in Redis, a script without a header is exempt once it has written.
  auto header = code.header;
  db.notes().is_draining
    = header.allows_oom
      || (header.is_library
          && (function_flags(arguments) & core::function_allows_oom) != 0);
  static const auto& commands = redis_commands();
  static const auto* flush = commands.find("flushdb");
  auto run =
    [&db, &of_reply, has_header = header.size != 0,
     may_flush = script_form::of(spec).may == script_form::rights::may_flush](
      const core::command_line& line, bool reads_only, core::reply_sink* sink) {
      const auto* command = commands.find(line.front());
      auto result = !may_flush && command == flush
                      ? reply::error(
                        "NOPERM FLUSHDB needs the right admin on the keyspace")
                      : call_on_rows(db, command, line, reads_only, sink);
      if (db.context().over_quota != nullptr && !has_header
          && !result.is_error() && command->writes)
        db.notes().is_draining = true;
      // The executor admits a reply that is as large as the writes.
      if (const auto& limits = db.context().limits;
          !db.changes().changes().empty())
        of_reply = {limits.rows_written, limits.bytes_written};
      return result;
    };
  auto* meter = db.context().meter;
  if (meter != nullptr)
    meter->begin_script();
  auto outcome
    = run_lua({redis_commands(),
               arguments,
               !spec.writes,
               {max_row_script_bytes, max_unmetered_script_us, meter},
               db.next_command_context().random,
               run,
               of_reply,
               code.sha,
               code.source,
               db.sink});
  db.notes().is_draining = false;
  if (outcome.exceeded_limit && meter != nullptr)
    core::obey(meter->check(), db);
  if (outcome.exceeded_limit)
    db.fail(core::operation_status::invalid,
            outcome.answer.text.substr(outcome.answer.text.find(' ') + 1));
  return std::move(outcome.answer);
}

/// The partition's catalog. Null if the operation has failed.
std::shared_ptr<const function_index>
stored_functions(core::database& db, std::string_view name,
                 std::string_view sent_sha) {
  using index_ptr = std::shared_ptr<const function_index>;
  auto& cached = db.notes().private_value;
  if (const auto* known = std::any_cast<index_ptr>(&cached)) {
    // It may come from a pending write, which a plain read must not see.
    const auto* found = (*known)->find(name);
    if (!db.notes().hides_pending_writes
        || (found != nullptr && found->library->sha == sent_sha))
      return *known;
  }
  auto head = core::function_store::find_catalog(db);
  if (db.status() != core::operation_status::ok)
    return nullptr;
  index_ptr result = std::make_shared<function_index>(
    head ? std::string_view{head->value} : "");
  // A pending write would not drop it again.
  if (!db.notes().hides_pending_writes)
    cached = result;
  return result;
}

/// The call may have waited since its port chose the library `sent`.
reply run_current_function(core::database& db, const core::command_spec& spec,
                           const core::command_line& arguments,
                           const script_code& sent) {
  auto name = arguments.back().substr(1);
  auto functions = stored_functions(db, name, sent.sha);
  const auto* found = functions != nullptr ? functions->find(name) : nullptr;
  if (found == nullptr)
    return reply::error(no_such_function);
  const auto& library = *found->library;
  if (library.sha == sent.sha)
    return run_code(db, spec, arguments, sent);
  auto line = arguments.copy();
  line.back() = function_argument(*found->function, true);
  return run_code(
    db, spec, line,
    {core::read_script_header(*library.text), library.sha, *library.text});
}

} // namespace

reply run_script(const core::command_spec& spec,
                 const core::command_call& call) {
  const auto& arguments = call.arguments;
  if (arguments.size() < 3 || key_count_error(arguments) != nullptr
      || *core::to_integer(arguments[2]) > 1)
    return reply::error("ERR a script can declare at most one key");
  one_value target{arguments[2] == "1" ? std::optional{arguments[3]}
                                       : std::nullopt,
                   call.state, call.context};
  auto before = call.state;
  auto run = [&target](const core::command_line& line, bool reads_only,
                       core::reply_sink*) {
    auto copy = line.copy();
    return call_on_value(target, copy, reads_only);
  };
  auto outcome
    = run_lua({redis_commands(), arguments, !spec.writes, value_script_limits,
               call.context.random, run, reply_limits{}});
  if (outcome.exceeded_limit) {
    call.state = std::move(before);
    // A script that runs out of time or memory fails alone.
    call.state.exceeded_limit = outcome.reply_is_too_large;
  }
  return std::move(outcome.answer);
}

reply run_script_on_rows(core::database& db,
                         const core::command_line& arguments) {
  if (const auto* error = key_count_error(arguments))
    return reply::error(error);
  const auto& spec = *redis_commands().find(arguments.front());
  std::optional<std::string_view> source = arguments[1];
  const core::script_header* known = nullptr;
  std::string_view sha;
  if (script_form::of(spec).is_named) {
    sha = sha_in(*source);
    known = header_of_compiled_script(sha);
    source = known != nullptr ? "" : source_in_request(db, sha);
  }
  if (!source) {
    db.fail(core::operation_status::lacks_source, no_such_script);
    return {};
  }
  script_code code{known != nullptr ? *known
                                    : core::read_script_header(*source),
                   sha, *source};
  auto is_local_function
    = code.header.is_library && arguments.size() > 3
      && (function_flags(arguments) & core::function_is_local) != 0;
  return is_local_function && core::function_store::serves_catalog(db)
           ? run_current_function(db, spec, arguments, code)
           : run_code(db, spec, arguments, code);
}

} // namespace covey::redis
