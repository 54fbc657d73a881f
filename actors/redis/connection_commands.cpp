// Commands about the connection, and about the server.

#include "covey/actors/redis/connection_state.hpp"
#include "covey/actors/redis/redis_commands.hpp"
#include "covey/core/base/build.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/requests/consistency.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

/// The version whose commands these are: clients refuse older ones.
constexpr const char* redis_version = "7.0.15";

constexpr const char* wrong_password
  = "WRONGPASS invalid username-password pair or user is disabled.";

/// "ERR unknown subcommand 'x'. Try CLIENT HELP."
reply unknown_part(const redis_call& call) {
  auto name = call.arguments.front();
  for (auto& c : name)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return reply::error("ERR unknown subcommand '"
                      + call.arguments[1].substr(0, 128) + "'. Try " + name
                      + " HELP.");
}

reply ping(const core::command_call& call) {
  if (call.arguments.size() > 2)
    return core::wrong_arity("ping");
  return call.arguments.size() == 2 ? reply::bulk(call.arguments[1])
                                    : reply::status("PONG");
}

void quit(redis_call& call) {
  call.connection->closing = true;
  call.done(reply::ok());
}

/// A web page can make a browser send a request here. Its body must not run.
void reject_http(redis_call& call) {
  call.connection->closing = true;
  call.done(reply::error("ERR this port serves the Redis protocol, not HTTP"));
}

void echo(redis_call& call) {
  call.done(reply::bulk(std::move(call.arguments[1])));
}

void ok(redis_call& call) {
  call.done(reply::ok());
}

void select(redis_call& call) {
  auto index = core::to_integer(call.arguments[1]);
  if (!index) {
    call.done(reply::error(core::not_an_integer));
    return;
  }
  auto exists = *index >= 0
                && *index < static_cast<int64_t>(call.host.databases().size());
  if (exists)
    call.client.database = static_cast<size_t>(*index);
  call.done(exists ? reply::ok()
                   : reply::error("ERR DB index is out of range"));
}

void auth(redis_call& call) {
  const auto& xs = call.arguments;
  if (xs.size() > 3) {
    call.done(reply::error(core::syntax_error));
  } else if (!call.host.has_users() && xs.size() == 3 && xs[1] == "default") {
    // Whom Redis knows without a password.
    call.done(reply::ok());
  } else if (!call.host.has_users()) {
    call.done(reply::error(
      "ERR AUTH <password> called without any password configured for the "
      "default user. Are you sure your configuration is correct?"));
  } else if (!call.host.is_user(xs.size() == 3 ? xs[1] : "default",
                                xs.back())) {
    call.done(reply::error(wrong_password));
  } else {
    call.client.is_known = true;
    call.done(reply::ok());
  }
}

constexpr const char* bad_name
  = "ERR Client names cannot contain spaces, newlines or special characters.";

bool is_name(const std::string& x) {
  return std::all_of(x.begin(), x.end(), [](char c) {
    return c > ' ' && c <= '~';
  });
}

/// A line of CLIENT LIST: clients look for all of these.
std::string described(const redis_client& x) {
  return "id=" + std::to_string(x.id) + " addr=" + x.address
         + " laddr= fd=0 name=" + x.name
         + " age=0 idle=0 flags=N db=" + std::to_string(x.database)
         + " sub=0 psub=0 ssub=0 multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 "
           "multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r "
           "cmd=client user=default redir=-1 resp="
         + std::to_string(x.protocol) + "\n";
}

void hello(redis_call& call) {
  auto& client = call.client;
  const auto& xs = call.arguments;
  auto protocol = client.protocol;
  if (xs.size() > 1) {
    auto wanted = core::to_integer(xs[1]);
    if (!wanted) {
      call.done(
        reply::error("ERR Protocol version is not an integer or out of range"));
      return;
    }
    if (*wanted != 2 && *wanted != 3) {
      call.done(reply::error("NOPROTO unsupported protocol version"));
      return;
    }
    protocol = static_cast<int>(*wanted);
  }
  auto name = client.name;
  for (size_t i = 2; i < xs.size(); ++i) {
    auto option = lower(xs[i]);
    if (option == "auth" && i + 2 < xs.size()) {
      if (call.host.has_users() && !call.host.is_user(xs[i + 1], xs[i + 2])) {
        call.done(reply::error(wrong_password));
        return;
      }
      client.is_known = true;
      i += 2;
    } else if (option == "setname" && i + 1 < xs.size()) {
      name = xs[++i];
      if (!is_name(name)) {
        call.done(reply::error(bad_name));
        return;
      }
    } else {
      call.done(reply::error("ERR Syntax error in HELLO option '"
                             + xs[i].substr(0, 128) + "'"));
      return;
    }
  }
  if (!client.is_known) {
    call.done(reply::error(
      "NOAUTH HELLO must be called with the client already authenticated, "
      "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
      "authenticate the client and select the RESP protocol version at the "
      "same time"));
    return;
  }
  client.protocol = protocol;
  client.name = name;
  call.done(reply::map(
    {reply::bulk("server"), reply::bulk("redis"), reply::bulk("version"),
     reply::bulk(redis_version), reply::bulk("proto"), reply::integer(protocol),
     reply::bulk("id"), reply::integer(static_cast<int64_t>(client.id)),
     reply::bulk("mode"), reply::bulk("standalone"), reply::bulk("role"),
     reply::bulk("master"), reply::bulk("modules"), reply::array()}));
}

void client(redis_call& call) {
  auto& x = call.client;
  auto part = lower(call.arguments[1]);
  auto n = call.arguments.size();
  if (part == "id" && n == 2) {
    call.done(reply::integer(static_cast<int64_t>(x.id)));
  } else if (part == "getname" && n == 2) {
    call.done(x.name.empty() ? reply{} : reply::bulk(x.name));
  } else if (part == "setname" && n == 3) {
    auto fits = is_name(call.arguments[2]);
    if (fits)
      x.name = call.arguments[2];
    call.done(fits ? reply::ok() : reply::error(bad_name));
  } else if (part == "info" || part == "list") {
    call.done(reply::bulk(described(x)));
  } else if (part == "setinfo" || part == "no-evict" || part == "no-touch"
             || (part == "tracking" && n == 3
                 && lower(call.arguments[2]) == "off")) {
    call.done(reply::ok());
  } else if (part == "getredir" && n == 2) {
    // There is no tracking.
    call.done(reply::integer(-1));
  } else {
    call.done(unknown_part(call));
  }
}

reply described(const core::command_spec& spec) {
  auto [first, last, step] = spec.keys;
  std::vector<reply> flags{reply::status(spec.writes ? "write" : "readonly"),
                           reply::status("fast")};
  // Clients ask where those keys are.
  if (first < 0)
    flags.push_back(reply::status("movablekeys"));
  return reply::array(
    {reply::bulk(std::string{spec.name}), reply::integer(spec.arity),
     reply::array(std::move(flags)), reply::integer(std::max(first, 0)),
     reply::integer(last), reply::integer(step), reply::array(), reply::array(),
     reply::array(), reply::array()});
}

std::vector<reply> all_commands() {
  std::vector<reply> result;
  for (const auto& spec : redis_commands().rows())
    if (!spec.has(flag::hidden))
      result.push_back(described(spec));
  return result;
}

void command(redis_call& call) {
  constexpr size_t max_described = 10'000;
  if (call.arguments.size() == 1) {
    call.done(reply::array(all_commands()));
    return;
  }
  auto part = lower(call.arguments[1]);
  if (part == "count") {
    call.done(reply::integer(static_cast<int64_t>(all_commands().size())));
  } else if (part == "docs") {
    call.done(reply::map({}));
  } else if (part == "list") {
    std::vector<reply> names;
    for (auto& x : all_commands())
      names.push_back(std::move(x.items.front()));
    call.done(reply::array(std::move(names)));
  } else if (part == "info" && call.arguments.size() > max_described) {
    call.done(reply::error("ERR too many command names: split the request"));
  } else if (part == "info") {
    std::vector<reply> found;
    if (call.arguments.size() == 2)
      found = all_commands();
    for (size_t i = 2; i < call.arguments.size(); ++i) {
      const auto* spec = redis_commands().find(call.arguments[i]);
      auto listed = spec != nullptr && !spec->has(flag::hidden);
      found.push_back(listed ? described(*spec) : reply{});
    }
    call.done(reply::array(std::move(found)));
  } else if (part == "getkeys" && call.arguments.size() > 2) {
    redis_request asked{{call.arguments.begin() + 2, call.arguments.end()}};
    std::vector<reply> keys;
    for (auto key : asked.keys())
      keys.push_back(reply::bulk(std::string{key}));
    call.done(keys.empty() ? reply::error("ERR The command has no key "
                                          "arguments")
                           : reply::array(std::move(keys)));
  } else {
    call.done(unknown_part(call));
  }
}

void config(redis_call& call) {
  if (lower(call.arguments[1]) != "get" || call.arguments.size() < 3) {
    call.done(reply::error("ERR only CONFIG GET <pattern> is supported: change "
                           "settings in the node's configuration file"));
    return;
  }
  const std::map<std::string, std::string> all{
    {"appendonly", "yes"},
    {"databases", std::to_string(call.host.databases().size())},
    {"maxmemory", "0"},
    {"maxmemory-policy", "noeviction"},
    {"save", ""}};
  std::vector<reply> found;
  core::bounded_glob glob;
  for (const auto& [name, value] : all)
    for (size_t i = 2; i < call.arguments.size() && !glob.exhausted(); ++i)
      if (glob.matches(lower(call.arguments[i]), name)) {
        found.push_back(reply::bulk(name));
        found.push_back(reply::bulk(value));
        break;
      }
  call.done(glob.exhausted() ? reply::error(core::bounded_glob::too_complex)
                             : reply::map(std::move(found)));
}

void info(redis_call& call) {
  auto wants = [&](const std::string& section) {
    auto begin = call.arguments.begin() + 1;
    return begin == call.arguments.end()
           || std::any_of(begin, call.arguments.end(), [&](const auto& x) {
                auto name = lower(x);
                return name == section || name == "all" || name == "default"
                       || name == "everything";
              });
  };
  std::string text;
  for (const auto& [section, lines] : call.host.figures()) {
    if (!wants(lower(section)))
      continue;
    text += (text.empty() ? "# " : "\r\n# ") + section + "\r\n";
    if (section == "Server")
      text += std::string{"redis_version:"} + redis_version
              + "\r\nredis_mode:standalone\r\ncovey_version:"
              + core::build_version + "\r\n";
    text += lines;
  }
  call.done(reply::bulk(std::move(text)));
}

reply time(const core::command_call& call) {
  auto ms = call.context.now_ms;
  return reply::array({reply::bulk(std::to_string(ms / 1000)),
                       reply::bulk(std::to_string(ms % 1000 * 1000))});
}

/// WAIT copies milliseconds: what the client has written is on as many other
/// homes as its level says, or it would not be answered.
void wait(redis_call& call) {
  auto copies = core::to_integer(call.arguments[1]);
  auto timeout = core::to_integer(call.arguments[2]);
  if (!copies || !timeout || *timeout < 0) {
    call.done(reply::error(!copies    ? core::not_an_integer
                           : !timeout ? "ERR timeout is not an integer or out "
                                        "of range"
                                      : "ERR timeout is negative"));
    return;
  }
  const auto& view = call.host.view();
  const auto& name = call.host.databases()[call.client.database];
  const auto* ks = view.find_keyspace(name);
  uint32_t needed = 1;
  if (ks != nullptr) {
    auto homes = ks->at(0);
    std::vector<std::string> places;
    for (uint8_t i = 0; i < homes.homes; ++i)
      places.push_back(view.at(homes[i]).data_centre);
    auto level = call.client.level;
    if (ks->is_linearizable())
      level = {core::consistency_level::quorum};
    else if (level.level == core::consistency_level::keyspace_default)
      level = ks->default_write;
    if (auto need = core::requirement_of(level, places,
                                         view.at(call.host.self()).data_centre))
      needed = need->needed();
  }
  call.done(reply::integer(static_cast<int64_t>(needed) - 1));
}

void consistency(redis_call& call) {
  auto level = core::parse_consistency(call.arguments[1]);
  if (level)
    call.client.level = *level;
  call.done(
    level ? reply::ok()
          : reply::error("ERR unknown consistency level: use ONE, QUORUM, ALL, "
                         "LOCAL_QUORUM, EACH_QUORUM, LOCAL_ONE, or a "
                         "number"));
}

void reset(redis_call& call) {
  call.connection->discard_transaction();
  auto& x = call.client;
  x.protocol = 2;
  x.database = 0;
  x.name.clear();
  x.level = {};
  x.is_known = !call.host.has_users();
  call.done(reply::status("RESET"));
}

} // namespace

void add_connection_commands(command_rows& out) {
  out.insert(
    out.end(),
    {{"ping", -1, flag::read, ping, std::nullopt, core::no_keys},
     {"echo", 2, flag::read, echo},
     {"select", 2, flag::exclusive | flag::no_watch, select},
     {"auth", -2, flag::exclusive | flag::no_auth, auth},
     {"hello", -1, flag::exclusive | flag::no_auth, hello},
     {"client", -2, flag::read, client},
     {"command", -1, flag::read, command},
     {"config", -2, flag::read, config},
     {"info", -1, flag::read, info},
     {"time", 1, flag::read, time, std::nullopt, core::no_keys},
     {"wait", 3, flag::exclusive, wait},
     {"reset", 1, flag::exclusive | flag::no_auth | flag::no_queue, reset},
     {"quit", -1, flag::no_auth | flag::no_queue, quit},
     {"readonly", 1, flag::read, ok},
     {"readwrite", 1, flag::read, ok},
     {"asking", 1, flag::read, ok},
     {"covey.consistency", 2, flag::exclusive | flag::no_watch, consistency},
     {"post", -1, flag::no_queue | flag::hidden, reject_http},
     {"host:", -1, flag::no_queue | flag::hidden, reject_http}});
}

} // namespace covey::redis
