#include "covey/actors/redis/commands/client_command.hpp"

#include "covey/actors/redis/base/shared_port_state.hpp"
#include "covey/actors/redis/services/blocked_clients.hpp"
#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/session/redis_session.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

using client_line = std::vector<std::string>;

constexpr const char* client_list_too_large
  = "ERR the reply is too large: use CLIENT LIST ID";

/// An empty field matches every connection.
struct client_filter {
  std::set<uint64_t> ids;
  std::optional<std::string> type;
  std::optional<std::string> user;
  std::optional<std::string> address;
  std::optional<std::string> local_address;
  /// The ID of the client that has sent the command.
  uint64_t caller = 0;
  bool skips_caller = false;

  /// Returns an error, or nil.
  reply set_type(const std::string& name) {
    type = lower(name);
    return type == "normal" || type == "pubsub" || type == "master"
               || type == "replica" || type == "slave"
             ? reply{}
             : reply::error("ERR Unknown client type '" + name.substr(0, 128)
                            + "'");
  }
};

std::string local_address_of(redis_host& host, const redis_client& client) {
  return host.redis_address(host.self()) + ":"
         + std::to_string(client.is_on_cluster_port
                            ? host.shared().cluster_port
                            : host.redis_port(host.self()));
}

/// This worker's, in the order of their IDs.
std::map<uint64_t, redis_session*> find_sessions(redis_host& host,
                                                 const client_filter& filter) {
  std::map<uint64_t, redis_session*> result;
  for (const auto& [id, session] : host.sessions()) {
    const auto& x = session->state().client;
    const auto* type
      = host.pubsub().subscriptions().contains(id) ? "pubsub" : "normal";
    if (!session->state().has_left
        && (filter.ids.empty() || filter.ids.count(id) != 0)
        && (!filter.type || filter.type == type)
        && (!filter.user || filter.user == x.rights->user())
        && (!filter.address || filter.address == x.address)
        && (!filter.local_address
            || filter.local_address == local_address_of(host, x))
        && !(filter.skips_caller && id == filter.caller))
      result.emplace(id, session);
  }
  return result;
}

/// Client libraries require all of these fields, even those that are constant.
std::string describe_session(redis_host& host, const redis_session& session) {
  using core::channel_kind;
  using std::to_string;
  const auto& state = session.state();
  const auto& x = state.client;
  const auto& table = host.pubsub().subscriptions();
  auto seconds_since = [now_us = host.now_us()](uint64_t then_us) {
    return to_string((now_us - then_us) / 1'000'000);
  };
  const auto* tracking = host.pubsub().tracking().find(x.id);
  auto flags = std::string{table.contains(x.id) ? "P" : ""}
               + (state.multi.is_open() ? "x" : "")
               + (host.blocked().contains(x.id) ? "b" : "")
               + (host.monitor().commands.contains(x.id) ? "O" : "")
               + (tracking != nullptr ? "t" : "")
               + (x.accepts_stale_reads ? "r" : "");
  const auto& output = session.replies().output;
  return "id=" + to_string(x.id) + " addr=" + x.address
         + " laddr=" + local_address_of(host, x) + " fd=0 name=" + x.name
         + " age=" + seconds_since(state.opened_us)
         + " idle=" + seconds_since(state.active_us) + " flags="
         + (flags.empty() ? "N" : flags) + " db=" + to_string(x.database)
         + " sub=" + to_string(table.count_of(x.id, channel_kind::plain))
         + " psub=" + to_string(table.count_of(x.id, channel_kind::pattern))
         + " ssub=" + to_string(table.count_of(x.id, channel_kind::shard))
         + " multi="
         + (state.multi.is_open() ? to_string(state.multi.size()) : "-1")
         + " qbuf=" + to_string(session.input_bytes())
         + " qbuf-free=0 argv-mem=0 multi-mem=" + to_string(state.multi.bytes())
         + " rbs=0 rbp=0 obl=0 oll=0 omem=" + to_string(output.size())
         + " tot-mem=" + to_string(session.memory_bytes() + output.backlog())
         + " events=r cmd="
         + (state.last_command.empty() ? "NULL"
                                       : std::string{state.last_command})
         + " user=" + x.rights->user() + " redir="
         + (tracking != nullptr ? to_string(tracking->options.redirect.client)
                                : "-1")
         + " resp=" + to_string(x.protocol) + " lib-name=" + x.library
         + " lib-ver=" + x.library_version + "\n";
}

/// By client ID. Stops once they are too large for a reply.
using descriptions = std::map<uint64_t, std::string>;

descriptions describe_sessions(redis_host& host, const client_filter& filter) {
  descriptions result;
  size_t bytes = 0;
  for (const auto& [id, session] : find_sessions(host, filter)) {
    bytes += (result[id] = describe_session(host, *session)).size();
    if (bytes > host.most_answer_bytes())
      break;
  }
  return result;
}

reply join_descriptions(std::vector<descriptions> parts, size_t max_bytes) {
  descriptions all;
  for (auto& x : parts)
    all.merge(x);
  reply result{reply::kind::verbatim, 0, "txt:", {}};
  for (const auto& entry : all) {
    result.text += entry.second;
    if (result.text.size() > max_bytes)
      return reply::error(client_list_too_large);
  }
  return result;
}

reply client_info(redis_call& call) {
  client_filter filter;
  filter.ids = {call.client.id};
  return join_descriptions({describe_sessions(call.host, filter)},
                           call.host.most_answer_bytes());
}

/// Returns an error, or nil.
reply parse_list_filter(const std::vector<std::string>& xs,
                        client_filter& filter) {
  if (xs.size() == 4 && lower(xs[2]) == "type") {
    if (auto error = filter.set_type(xs[3]); error.is_error())
      return error;
  } else if (xs.size() > 3 && lower(xs[2]) == "id") {
    for (size_t i = 3; i < xs.size(); ++i) {
      auto id = core::to_integer(xs[i]);
      if (!id)
        return reply::error("ERR Invalid client ID");
      filter.ids.insert(static_cast<uint64_t>(*id));
    }
  } else if (xs.size() != 2) {
    return reply::error(core::syntax_error);
  }
  return {};
}

void list_clients(redis_host& host, const client_line& line,
                  uint64_t /*caller*/, reply_to done) {
  auto filter = std::make_shared<client_filter>();
  if (auto error = parse_list_filter(line, *filter); error.is_error())
    return done(std::move(error));
  host.workers().gather<descriptions>(
    [filter](redis_host& worker) {
      return describe_sessions(worker, *filter);
    },
    [done = std::move(done),
     max_bytes = host.most_answer_bytes()](std::vector<descriptions> parts) {
      done(join_descriptions(std::move(parts), max_bytes));
    });
}

/// Returns an error, or nil.
reply add_kill_filter(client_filter& filter, const std::string& name,
                      const std::string& value) {
  if (name == "type")
    return filter.set_type(value);
  if (name == "id") {
    auto id = core::to_integer(value).value_or(0);
    if (id < 1)
      return reply::error("ERR client-id should be greater than 0");
    filter.ids = {static_cast<uint64_t>(id)};
  } else if (name == "addr") {
    filter.address = value;
  } else if (name == "laddr") {
    filter.local_address = value;
  } else if (name == "user") {
    filter.user = value;
  } else if (name == "skipme"
             && (lower(value) == "yes" || lower(value) == "no")) {
    filter.skips_caller = lower(value) == "yes";
  } else {
    return reply::error(core::syntax_error);
  }
  return {};
}

int64_t kill_sessions(redis_host& host, const client_filter& filter) {
  auto found = find_sessions(host, filter);
  for (const auto& [id, session] : found)
    if (id == filter.caller)
      session->drain();
    else
      session->kill();
  return static_cast<int64_t>(found.size());
}

void kill_clients(redis_host& host, const client_line& xs, uint64_t caller,
                  reply_to done) {
  auto has_filters = xs.size() != 3;
  if (has_filters && xs.size() % 2 != 0)
    return done(reply::error(core::syntax_error));
  client_filter filter;
  filter.caller = caller;
  filter.skips_caller = has_filters;
  if (!has_filters)
    filter.address = xs[2];
  for (size_t i = 2; i + 1 < xs.size(); i += 2)
    if (auto error = add_kill_filter(filter, lower(xs[i]), xs[i + 1]);
        error.is_error())
      return done(std::move(error));
  host.workers().sum(
    [filter](redis_host& worker) {
      return kill_sessions(worker, filter);
    },
    [has_filters, done = std::move(done)](int64_t count) {
      done(has_filters  ? reply::integer(count)
           : count == 0 ? reply::error("ERR No such client")
                        : reply::ok());
    });
}

void unblock_client(redis_host& host, const client_line& xs,
                    uint64_t /*caller*/, reply_to done) {
  if (xs.size() > 4)
    return done(core::misused_subcommand(xs));
  auto reason = xs.size() == 4 ? lower(xs[3]) : "timeout";
  if (reason != "timeout" && reason != "error")
    return done(
      reply::error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"));
  auto id = core::to_integer(xs[2]);
  if (!id)
    return done(reply::error(core::not_an_integer));
  auto why = reason == "error"
               ? reply::error("UNBLOCKED client unblocked via CLIENT UNBLOCK")
               : reply::null_array();
  host.workers().call<reply>(
    port_workers::first,
    [client = static_cast<uint64_t>(*id), why](redis_host& first,
                                               const reply_to& respond) {
      respond(
        reply::integer(first.blocked().commands.unblock(client, why) ? 1 : 0));
    },
    std::move(done));
}

/// Whether a peer may know what this node's reply to `line` lacks.
bool concerns_peers(const client_line& line, const reply& own) {
  auto part = lower(line[1]);
  if (part == "list")
    return !own.is_error();
  if (part == "kill" && line.size() == 3)
    return own.is_error();
  auto names_client = part == "unblock";
  for (size_t i = 2; i < line.size(); i += 2)
    if (auto name = lower(line[i]);
        name == "id" || name == "addr" || name == "laddr")
      names_client = true;
  return !own.is_error() && (!names_client || own.number == 0);
}

/// Ignores errors, with which nodes of earlier releases reply.
void add_peer_reply(reply& total, reply x, size_t max_bytes) {
  if (x.what == reply::kind::verbatim && !total.is_error())
    total.text.append(x.text, std::min<size_t>(4, x.text.size()));
  else if (x.what == reply::kind::status)
    total = std::move(x);
  else if (!x.is_error())
    total.number += x.number;
  if (total.text.size() > max_bytes)
    total = reply::error(client_list_too_large);
}

void add_peer_replies(redis_host& first, const client_line& line, reply own,
                      const reply_to& done) {
  auto total = std::make_shared<reply>(std::move(own));
  first.pubsub().surveys().ask_peers(
    line, {},
    [total, max_bytes = first.most_answer_bytes()](reply x) {
      add_peer_reply(*total, std::move(x), max_bytes);
    },
    [total, done] {
      done(std::move(*total));
    });
}

template <void (*Run)(redis_host&, const client_line&, uint64_t, reply_to)>
void across_nodes(redis_call& call) {
  auto finish = [&host = call.host, line = call.arguments,
                 asks_peers = !call.client.is_on_cluster_port,
                 done = std::move(call.done)](reply own) {
    if (!asks_peers || !concerns_peers(line, own))
      return done(std::move(own));
    host.workers().call<reply>(
      port_workers::first,
      [line, own = std::move(own)](redis_host& first, const reply_to& respond) {
        add_peer_replies(first, line, own, respond);
      },
      done);
  };
  Run(call.host, call.arguments, call.client.id, std::move(finish));
}

reply client_id(redis_call& call) {
  return reply::integer(static_cast<int64_t>(call.client.id));
}

reply client_getname(redis_call& call) {
  return call.client.name.empty() ? reply{} : reply::bulk(call.client.name);
}

reply client_setname(redis_call& call) {
  if (auto error = check_client_name(call.arguments[2]); error.is_error())
    return error;
  call.client.name = call.arguments[2];
  update_labels(call.host, call.client);
  return reply::ok();
}

void set_label(redis_host& host, uint64_t client, client_label which,
               std::string_view text) {
  // A transaction may outlive its session.
  if (auto i = host.sessions().find(client); i != host.sessions().end())
    i->second->activity().labels.set(which, text);
}

/// Accepts any attribute and text, unlike Redis, because releases did.
reply client_setinfo(redis_call& call) {
  constexpr size_t max_bytes = 256;
  auto attribute = lower(call.arguments[2]);
  const auto& text = call.arguments[3];
  auto is_name = attribute == "lib-name";
  if (!is_name && attribute != "lib-ver")
    return reply::ok();
  // CLIENT LIST separates its fields with spaces and its rows with newlines.
  auto& listed = is_name ? call.client.library : call.client.library_version;
  listed = text.substr(0, max_bytes);
  std::replace_if(
    listed.begin(), listed.end(),
    [](char x) {
      return x < '!' || x > '~';
    },
    '?');
  set_label(call.host, call.client.id,
            is_name ? client_label::library : client_label::library_version,
            text);
  return reply::ok();
}

reply client_reply(redis_call& call) {
  auto mode = lower(call.arguments[2]);
  if (mode != "on" && mode != "off" && mode != "skip")
    return reply::error(core::syntax_error);
  if (call.connection == nullptr)
    return reply::error("ERR CLIENT REPLY does not work in a transaction: send "
                        "it before MULTI");
  if (mode == "skip")
    call.client.skips_next_reply = !call.client.wants_no_replies;
  else
    call.client.wants_no_replies = mode == "off";
  return mode == "on" ? reply::ok() : no_reply();
}

reply ignore_client_option(redis_call& call) {
  auto mode = lower(call.arguments[2]);
  return mode == "on" || mode == "off" ? reply::ok()
                                       : reply::error(core::syntax_error);
}

reply client_help(redis_call&) {
  return core::list_subcommands(
    {"CACHING YES|NO", "GETNAME", "GETREDIR", "ID", "INFO", "KILL address",
     ("KILL [ID id] [ADDR address] [LADDR address] [TYPE type] [USER user] "
      "[SKIPME yes|no]"),
     "LIST [TYPE type | ID id ...]", "REPLY ON|OFF|SKIP",
     "SETINFO LIB-NAME|LIB-VER value", "SETNAME name",
     "TRACKING ON|OFF [REDIRECT id] [BCAST] [PREFIX prefix ...] [OPTIN|OPTOUT]",
     "TRACKINGINFO", "UNBLOCK id [TIMEOUT|ERROR]"});
}

template <reply (*Run)(redis_call&)>
void at_once(redis_call& call) {
  call.done(Run(call));
}

void client(redis_call& call) {
  struct subcommand {
    size_t min_arguments;
    size_t max_arguments;
    void (*run)(redis_call&);
  };
  static const std::map<std::string, subcommand> all{
    {"caching", {3, 3, at_once<set_caching>}},
    {"getname", {2, 2, at_once<client_getname>}},
    {"getredir", {2, 2, at_once<tracking_redirect>}},
    {"help", {2, 2, at_once<client_help>}},
    {"id", {2, 2, at_once<client_id>}},
    {"info", {2, 2, at_once<client_info>}},
    {"kill", {3, SIZE_MAX, across_nodes<kill_clients>}},
    {"list", {2, SIZE_MAX, across_nodes<list_clients>}},
    {"no-evict", {3, 3, at_once<ignore_client_option>}},
    {"no-touch", {3, 3, at_once<ignore_client_option>}},
    {"reply", {3, 3, at_once<client_reply>}},
    {"setinfo", {4, 4, at_once<client_setinfo>}},
    {"setname", {3, 3, at_once<client_setname>}},
    {"tracking", {3, SIZE_MAX, set_tracking}},
    {"trackinginfo", {2, 2, at_once<tracking_info>}},
    {"unblock", {3, SIZE_MAX, across_nodes<unblock_client>}}};
  auto i = all.find(lower(call.arguments[1]));
  auto count = call.arguments.size();
  if (i == all.end())
    call.done(core::unknown_subcommand(call.arguments));
  else if (count < i->second.min_arguments || count > i->second.max_arguments)
    call.done(core::wrong_arity("client|" + i->first));
  else
    i->second.run(call);
}

} // namespace

reply check_client_name(const std::string& name) {
  auto is_printable = [](char c) {
    return c > ' ' && c <= '~';
  };
  return std::all_of(name.begin(), name.end(), is_printable)
           ? reply{}
           : reply::error("ERR Client names cannot contain spaces, newlines or "
                          "special characters.");
}

void update_labels(redis_host& host, const redis_client& client) {
  const auto& who = client.rights->identity();
  // Without a login, `user()` is "default".
  set_label(host, client.id, client_label::user,
            who.in_file.name.empty() ? who.cluster.name()
                                     : client.rights->user());
  set_label(host, client.id, client_label::name, client.name);
}

void run_client_query(redis_host& host, const client_line& line,
                      reply_to done) {
  auto part = lower(line[1]);
  if (part == "list")
    list_clients(host, line, 0, std::move(done));
  else if (part == "kill" && line.size() > 2)
    kill_clients(host, line, 0, std::move(done));
  else if (part == "unblock" && line.size() > 2)
    unblock_client(host, line, 0, std::move(done));
  else
    done(core::unknown_subcommand(line));
}

void add_client_command(command_rows& out) {
  out.emplace_back("client", -2, flag::spans_workers | flag::keeps_caching,
                   client);
}

} // namespace covey::redis
