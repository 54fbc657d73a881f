// Commands that set up, test or end a connection.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/commands/client_command.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/port_access.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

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

reply echo(const core::command_call& call) {
  return reply::bulk(call.arguments[1]);
}

void ok(redis_call& call) {
  call.done(reply::ok());
}

template <bool AcceptsStale>
void set_read_mode(redis_call& call) {
  call.client.accepts_stale_reads = AcceptsStale;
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

void auth(redis_call& call, port_access& access) {
  const auto& xs = call.arguments;
  auto user = xs.size() == 3 ? xs[1] : "default";
  if (xs.size() > 3) {
    call.done(reply::error(core::syntax_error));
  } else if (access.checks_password(call.client, user)) {
    access.log_in(call.client, std::move(user), xs.back(),
                  std::move(call.done));
  } else if (xs.size() == 3 && user == "default") {
    // Redis knows this user without a password.
    call.done(reply::ok());
  } else {
    call.done(reply::error(
      "ERR AUTH <password> called without any password configured for the "
      "default user. Are you sure your configuration is correct?"));
  }
}

struct hello_options {
  int protocol = 2;
  std::string name;
  /// The index of the user name after AUTH, or 0.
  size_t user = 0;
};

/// Returns an error, or nil.
reply parse_hello(const std::vector<std::string>& xs, hello_options& out) {
  if (xs.size() > 1) {
    auto wanted = core::to_integer(xs[1]);
    if (!wanted)
      return reply::error(
        "ERR Protocol version is not an integer or out of range");
    if (*wanted != 2 && *wanted != 3)
      return reply::error("NOPROTO unsupported protocol version");
    out.protocol = static_cast<int>(*wanted);
  }
  for (size_t i = 2; i < xs.size(); ++i) {
    auto option = lower(xs[i]);
    if (option == "auth" && i + 2 < xs.size()) {
      out.user = i + 1;
      i += 2;
    } else if (option == "setname" && i + 1 < xs.size()) {
      out.name = xs[++i];
      if (auto error = check_client_name(out.name); error.is_error())
        return error;
    } else {
      return reply::error("ERR Syntax error in HELLO option '"
                          + xs[i].substr(0, 128) + "'");
    }
  }
  return {};
}

reply greet(const redis_host& host, const client_directory& clients,
            redis_client& client, const hello_options& options) {
  if (!client.rights->may().is_known())
    return reply::error(
      "NOAUTH HELLO must be called with the client already authenticated, "
      "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
      "authenticate the client and select the RESP protocol version at the "
      "same time");
  client.protocol = options.protocol;
  client.name = options.name;
  clients.update_labels(client);
  return reply::map(
    {reply::bulk("server"), reply::bulk("redis"), reply::bulk("version"),
     reply::bulk(core::redis_version), reply::bulk("proto"),
     reply::integer(client.protocol), reply::bulk("id"),
     reply::integer(static_cast<int64_t>(client.id)), reply::bulk("mode"),
     reply::bulk(
       mode_of(client.is_on_sentinel_port, client.is_on_cluster_port)),
     reply::bulk("role"), reply::bulk("master"), reply::bulk("modules"),
     reply::array(), reply::bulk("availability_zone"),
     reply::bulk(host.view().at(host.self()).data_centre)});
}

bool serves_no_database(const redis_host& host,
                        const failover_watch& failover) {
  for (size_t i = 0; i < host.databases().size(); ++i)
    if (!failover.must_leave(i))
      return false;
  return true;
}

void hello(redis_call& call, port_access& access,
           const failover_watch& failover, const client_directory& clients) {
  // node-redis looks for other nodes only while its handshakes fail.
  if (!failover.waits_out_stall(call.client)
      && serves_no_database(call.host, failover))
    return disconnect(call);
  const auto& xs = call.arguments;
  hello_options options{call.client.protocol, call.client.name};
  if (auto error = parse_hello(xs, options); error.is_error())
    return call.done(std::move(error));
  if (options.user == 0
      || !access.checks_password(call.client, xs[options.user]))
    return call.done(greet(call.host, clients, call.client, options));
  access.log_in(call.client, xs[options.user], xs[options.user + 1],
                [&host = call.host, &clients, id = call.client.id, options,
                 done = std::move(call.done)](const reply& x) {
                  done(x.is_error() ? x
                                    : greet(host, clients,
                                            clients.at(id).client(), options));
                });
}

void acl(redis_call& call) {
  auto part = lower(call.arguments[1]);
  if (part != "whoami" && part != "help")
    call.done(reply::error(
      "ERR only ACL WHOAMI is supported: manage users with 'covey user'"));
  else if (call.arguments.size() != 2)
    call.done(core::wrong_arity("acl|" + part));
  else
    call.done(part == "help" ? core::list_subcommands({"WHOAMI"})
                             : reply::bulk(call.client.rights->user()));
}

reply time(const core::command_call& call) {
  auto ms = call.context.now_ms;
  return reply::array({reply::bulk(std::to_string(ms / 1000)),
                       reply::bulk(std::to_string(ms % 1000 * 1000))});
}

/// For the last two arguments of WAIT and WAITAOF. An acknowledged write is
/// already on the disks of as many other replicas as its level requires.
reply synced_replicas(const redis_call& call) {
  auto copies = core::to_integer(call.arguments.end()[-2]);
  auto timeout = core::to_integer(call.arguments.back());
  if (!copies || !timeout || *timeout < 0)
    return reply::error(!copies    ? core::not_an_integer
                        : !timeout ? "ERR timeout is not an integer or out "
                                     "of range"
                                   : "ERR timeout is negative");
  auto needed
    = acknowledged_replicas(call.host, scope_of(call.host, call.client));
  return reply::integer(static_cast<int64_t>(needed) - 1);
}

void wait(redis_call& call) {
  call.done(synced_replicas(call));
}

/// No replica has the writes of a script that is still running.
reply wait_in_script(const core::command_call& x) {
  return core::to_integer(x.arguments[1]) && core::to_integer(x.arguments[2])
           ? reply::integer(0)
           : reply::error(core::not_an_integer);
}

void waitaof(redis_call& call) {
  auto local = core::to_integer(call.arguments[1]);
  auto replicas = synced_replicas(call);
  auto is_on_disk
    = is_durable(call.host, scope_of(call.host, call.client).keyspace);
  if (!local || *local < 0 || *local > 1)
    call.done(reply::error(
      local ? "ERR value is out of range, value must between 0 and 1"
            : core::not_an_integer));
  else if (replicas.is_error())
    call.done(std::move(replicas));
  else if (*local == 1 && !is_on_disk)
    call.done(reply::error("ERR WAITAOF cannot be used when numlocal is set "
                           "but appendonly is disabled."));
  else
    call.done(
      reply::array({reply::integer(is_on_disk ? 1 : 0), std::move(replicas)}));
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

void reset(redis_call& call, client_roles& roles, const port_access& access,
           const client_directory& clients) {
  call.connection->discard_transaction();
  auto& x = call.client;
  roles.reset(x.id);
  x.protocol = 2;
  x.database = 0;
  x.name.clear();
  x.level = {};
  x.accepts_stale_reads = x.wants_no_replies = false;
  x.rights = access.rights_of(x.rights->identity().cluster.transport);
  clients.update_labels(x);
  call.done(reply::status("RESET"));
}

} // namespace

void add_connection_commands(command_rows& out) {
  out.insert(
    out.end(),
    {{"ping", -1, flag::read, ping, std::nullopt, core::no_keys},
     {"echo", 2, flag::read, echo, std::nullopt, core::no_keys},
     {"select", 2, flag::exclusive | flag::no_watch | flag::selects, select},
     {"auth", -2, flag::exclusive | flag::no_auth, handle<auth>},
     {"hello", -1, flag::exclusive | flag::no_auth, handle<hello>},
     {"acl", -2, flag::has_password, acl},
     {"time", 1, flag::read, time, std::nullopt, core::no_keys},
     // Both follow the earlier writes, and are allowed in a transaction.
     row{"wait", 3, flag::spans_workers, wait}.in_scripts(wait_in_script),
     {"waitaof", 4, flag::spans_workers, waitaof},
     {"reset", 1,
      flag::exclusive | flag::no_auth | flag::no_queue | flag::while_subscribed,
      handle<reset>},
     {"quit", -1, flag::no_auth | flag::no_queue | flag::while_subscribed,
      quit},
     {"readonly", 1, flag::read, set_read_mode<true>},
     {"readwrite", 1, flag::read, set_read_mode<false>},
     {"asking", 1, flag::read, ok},
     {"covey.consistency", 2, flag::exclusive | flag::no_watch, consistency},
     {"post", -1, flag::no_queue | flag::hidden, reject_http},
     {"host:", -1, flag::no_queue | flag::hidden, reject_http}});
}

} // namespace covey::redis
