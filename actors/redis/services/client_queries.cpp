#include "covey/actors/redis/services/client_queries.hpp"

#include "covey/actors/redis/services/blocking_commands.hpp"
#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>

namespace covey::redis {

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
  core::reply set_type(const std::string& name) {
    type = core::lower(name);
    return type == "normal" || type == "pubsub" || type == "master"
               || type == "replica" || type == "slave"
             ? core::reply{}
             : core::reply::error("ERR Unknown client type '"
                                  + name.substr(0, 128) + "'");
  }
};

namespace {

using core::lower;
using core::reply;

using client_line = std::vector<std::string>;

constexpr const char* client_list_too_large
  = "ERR the reply is too large: use CLIENT LIST ID";

std::string local_address_of(redis_host& host, const redis_client& client) {
  return host.redis_address(host.self()) + ":"
         + std::to_string(client.is_on_cluster_port
                            ? host.shared().cluster_port
                            : host.redis_port(host.self()));
}

using descriptions = std::map<uint64_t, std::string>;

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

} // namespace

std::map<uint64_t, client_link*>
client_queries::find_sessions(const client_filter& filter) const {
  std::map<uint64_t, client_link*> result;
  for (const auto& [id, session] : clients_.all()) {
    const auto& x = session->state().client;
    const auto* type = roles_.is_subscriber(id) ? "pubsub" : "normal";
    if (!session->state().has_left
        && (filter.ids.empty() || filter.ids.count(id) != 0)
        && (!filter.type || filter.type == type)
        && (!filter.user || filter.user == x.rights->user())
        && (!filter.address || filter.address == x.address)
        && (!filter.local_address
            || filter.local_address == local_address_of(host_, x))
        && !(filter.skips_caller && id == filter.caller))
      result.emplace(id, session);
  }
  return result;
}

/// Client libraries require all of these fields, even those that are constant.
std::string client_queries::describe_session(client_link& session) const {
  using core::channel_kind;
  using std::to_string;
  const auto& state = session.state();
  const auto& x = state.client;
  auto buffers = session.buffers();
  auto seconds_since = [now_us = host_.now_us()](uint64_t then_us) {
    return to_string((now_us - then_us) / 1'000'000);
  };
  const auto* tracking = roles_.tracking_of(x.id);
  auto flags = std::string{roles_.is_subscriber(x.id) ? "P" : ""}
               + (buffers.queued_commands ? "x" : "")
               + (roles_.is_blocked(x.id) ? "b" : "")
               + (roles_.is_monitor(x.id) ? "O" : "")
               + (tracking != nullptr ? "t" : "")
               + (x.accepts_stale_reads ? "r" : "");
  return "id=" + to_string(x.id) + " addr=" + x.address
         + " laddr=" + local_address_of(host_, x) + " fd=0 name=" + x.name
         + " age=" + seconds_since(state.opened_us)
         + " idle=" + seconds_since(state.active_us)
         + " flags=" + (flags.empty() ? "N" : flags)
         + " db=" + to_string(x.database) + " sub="
         + to_string(roles_.count_subscriptions(x.id, channel_kind::plain))
         + " psub="
         + to_string(roles_.count_subscriptions(x.id, channel_kind::pattern))
         + " ssub="
         + to_string(roles_.count_subscriptions(x.id, channel_kind::shard))
         + " multi="
         + (buffers.queued_commands ? to_string(*buffers.queued_commands)
                                    : "-1")
         + " qbuf=" + to_string(buffers.input)
         + " qbuf-free=0 argv-mem=0 multi-mem=" + to_string(buffers.transaction)
         + " rbs=0 rbp=0 obl=0 oll=0 omem=" + to_string(buffers.output)
         + " tot-mem=" + to_string(buffers.total) + " events=r cmd="
         + (state.last_command.empty() ? "NULL"
                                       : std::string{state.last_command})
         + " user=" + x.rights->user() + " redir="
         + (tracking != nullptr ? to_string(tracking->redirect.client) : "-1")
         + " resp=" + to_string(x.protocol) + " lib-name=" + x.library
         + " lib-ver=" + x.library_version + "\n";
}

client_queries::descriptions
client_queries::describe_sessions(const client_filter& filter) const {
  descriptions result;
  size_t bytes = 0;
  for (const auto& [id, session] : find_sessions(filter)) {
    bytes += (result[id] = describe_session(*session)).size();
    if (bytes > host_.most_answer_bytes())
      break;
  }
  return result;
}

void client_queries::list_clients(const client_line& line, reply_to done) {
  auto filter = std::make_shared<client_filter>();
  if (auto error = parse_list_filter(line, *filter); error.is_error())
    return done(std::move(error));
  host_.workers().gather<descriptions>(
    [filter](const client_queries& there) {
      return there.describe_sessions(*filter);
    },
    [done = std::move(done),
     max_bytes = host_.most_answer_bytes()](std::vector<descriptions> parts) {
      done(join_descriptions(std::move(parts), max_bytes));
    });
}

int64_t client_queries::kill_sessions(const client_filter& filter) {
  auto found = find_sessions(filter);
  for (const auto& [id, session] : found)
    if (id == filter.caller)
      session->drain();
    else
      session->kill({});
  return static_cast<int64_t>(found.size());
}

void client_queries::kill_clients(const client_line& xs, uint64_t caller,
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
  host_.workers().sum(
    [filter](client_queries& there) {
      return there.kill_sessions(filter);
    },
    [has_filters, done = std::move(done)](int64_t count) {
      done(has_filters  ? reply::integer(count)
           : count == 0 ? reply::error("ERR No such client")
                        : reply::ok());
    });
}

void client_queries::unblock_client(const client_line& xs, reply_to done) {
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
  host_.workers().call<reply>(
    port_workers::first,
    [client = static_cast<uint64_t>(*id), why](blocking_commands& first,
                                               const reply_to& respond) {
      respond(reply::integer(first.unblock(client, why) ? 1 : 0));
    },
    std::move(done));
}

reply client_queries::describe(uint64_t client) const {
  client_filter filter;
  filter.ids = {client};
  return join_descriptions({describe_sessions(filter)},
                           host_.most_answer_bytes());
}

void client_queries::run(const redis_client& caller, const client_line& line,
                         reply_to done) {
  auto finish = [this, line, asks_peers = !caller.is_on_cluster_port,
                 done = std::move(done)](reply own) {
    if (!asks_peers || !concerns_peers(line, own))
      return done(std::move(own));
    host_.workers().call<reply>(
      port_workers::first,
      [line, own = std::move(own), max_bytes = host_.most_answer_bytes()](
        cluster_surveys& peers, const reply_to& respond) {
        auto total = std::make_shared<reply>(own);
        peers.ask_peers(
          line, {},
          [total, max_bytes](reply x) {
            add_peer_reply(*total, std::move(x), max_bytes);
          },
          [total, respond] {
            respond(std::move(*total));
          });
      },
      done);
  };
  run_here(line, caller.id, std::move(finish));
}

void client_queries::run_here(const client_line& line, uint64_t caller,
                              reply_to done) {
  auto part = lower(line[1]);
  if (part == "list")
    list_clients(line, std::move(done));
  else if (part == "kill" && line.size() > 2)
    kill_clients(line, caller, std::move(done));
  else if (part == "unblock" && line.size() > 2)
    unblock_client(line, std::move(done));
  else
    done(core::unknown_subcommand(line));
}

} // namespace covey::redis
