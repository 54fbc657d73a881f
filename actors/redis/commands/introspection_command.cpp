// COMMAND, which describes the command table.

#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>
#include <array>

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

/// The ACL categories that the table can tell.
constexpr std::array<const char*, 5> known_categories{
  "read", "write", "blocking", "pubsub", "scripting"};

bool is_in_category(const row& spec, std::string_view category) {
  if (category == "read")
    return !spec.writes && !spec.has(flag::no_queue)
           && (spec.keys.first != 0 || spec.has(flag::scan));
  if (category == "write")
    return spec.writes;
  if (category == "blocking")
    return spec.has(flag::blocking);
  if (category == "pubsub")
    return spec.has(flag::subscribes | flag::publishes | flag::about_pubsub);
  return spec.has(flag::script | flag::about_scripts);
}

/// The arguments by which a cluster client can route the command.
core::key_positions routing_keys(const row& spec) {
  if (spec.has(flag::sharded))
    return core::one_key;
  return spec.keys.first < 0 || spec.find_keys != nullptr ? core::no_keys
                                                          : spec.keys;
}

reply describe_command(const row& spec) {
  auto is_movable = spec.keys.first < 0 || spec.find_keys != nullptr;
  auto keys = routing_keys(spec);
  auto flags = reply::set({});
  for (const auto& [name, applies] :
       {std::pair{"write", spec.writes},
        {"readonly", is_in_category(spec, "read")},
        {"pubsub", is_in_category(spec, "pubsub")},
        {"blocking", spec.has(flag::blocking)},
        {"no_auth", spec.has(flag::no_auth)},
        {"movablekeys", is_movable}})
    if (applies)
      flags.items.push_back(reply::status(name));
  auto categories = reply::set({});
  for (const auto* name : known_categories)
    if (is_in_category(spec, name))
      categories.items.push_back(reply::status(std::string{"@"} + name));
  return reply::array({reply::bulk(std::string{spec.name}),
                       reply::integer(spec.arity), std::move(flags),
                       reply::integer(keys.first), reply::integer(keys.last),
                       reply::integer(keys.step), std::move(categories),
                       reply::array(), reply::array(), reply::array()});
}

reply command_info(const std::vector<std::string>& line) {
  constexpr size_t max_described = 10'000;
  if (line.size() > max_described)
    return reply::error("ERR too many command names: split the request");
  auto result = reply::array();
  for (size_t i = 2; i < line.size(); ++i) {
    const auto* spec = redis_commands().find(line[i]);
    auto is_listed = spec != nullptr && !spec->has(flag::hidden);
    result.items.push_back(is_listed ? describe_command(*spec) : reply{});
  }
  if (line.size() <= 2)
    for (const auto& spec : redis_commands().rows())
      if (!spec.has(flag::hidden))
        result.items.push_back(describe_command(spec));
  return result;
}

reply list_commands(const std::vector<std::string>& line) {
  auto has_filter = line.size() == 5 && lower(line[2]) == "filterby";
  auto by = has_filter ? lower(line[3]) : "pattern";
  auto value = has_filter ? lower(line[4]) : "*";
  if ((!has_filter && line.size() != 2)
      || (by != "pattern" && by != "aclcat" && by != "module"))
    return reply::error(core::syntax_error);
  if (by == "aclcat"
      && std::count(known_categories.begin(), known_categories.end(), value)
           == 0)
    return reply::error("ERR unsupported category: use read, write, blocking, "
                        "pubsub or scripting");
  auto result = reply::array();
  core::bounded_glob glob;
  for (const auto& spec : redis_commands().rows())
    if (!spec.has(flag::hidden)
        && (by == "pattern" ? glob.matches(value, spec.name)
                            : by == "aclcat" && is_in_category(spec, value)))
      result.items.push_back(reply::bulk(std::string{spec.name}));
  return glob.exhausted() ? reply::error(core::bounded_glob::too_complex)
                          : result;
}

reply command_getkeys(const std::vector<std::string>& line) {
  if (line.size() < 4)
    return core::wrong_arity("command|getkeys");
  redis_request request{redis_commands(), {line.begin() + 2, line.end()}};
  if (request.spec->has(flag::hidden))
    return reply::error("ERR Invalid command specified");
  if (request.spec->keys.first == 0)
    return reply::error("ERR The command has no key arguments");
  if (!request.is_valid())
    return reply::error(
      "ERR Invalid number of arguments specified for command");
  auto result = reply::array();
  for (auto key : request.keys())
    result.items.push_back(reply::bulk(std::string{key}));
  if (result.items.empty() && !request.spec->has(flag::script))
    return reply::error("ERR Invalid arguments specified for command");
  return result;
}

void command(redis_call& call) {
  const auto& xs = call.arguments;
  auto part = xs.size() == 1 ? "info" : lower(xs[1]);
  if (part == "info")
    call.done(command_info(xs));
  else if (part == "count")
    call.done(reply::integer(
      static_cast<int64_t>(list_commands({xs[0], xs[1]}).items.size())));
  else if (part == "docs")
    call.done(reply::map({}));
  else if (part == "list")
    call.done(list_commands(xs));
  else if (part == "getkeys")
    call.done(command_getkeys(xs));
  else if (part == "help")
    call.done(core::list_subcommands(
      {"COUNT", "GETKEYS command [argument ...]", "INFO [name ...]",
       "LIST [FILTERBY PATTERN pattern | ACLCAT category]"}));
  else
    call.done(core::unknown_subcommand(xs));
}

} // namespace

void add_introspection_command(command_rows& out) {
  out.emplace_back("command", -1, flag::read, command);
}

} // namespace covey::redis
