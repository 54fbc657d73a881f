#include "covey/actors/redis/commands/client_command.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/tracking_commands.hpp"
#include "covey/actors/redis/services/client_queries.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

reply client_info(redis_call& call, const client_queries& queries) {
  return queries.describe(call.client.id);
}

void across_nodes(redis_call& call, client_queries& queries) {
  queries.run(call.client, call.arguments, std::move(call.done));
}

reply client_id(redis_call& call) {
  return reply::integer(static_cast<int64_t>(call.client.id));
}

reply client_getname(redis_call& call) {
  return call.client.name.empty() ? reply{} : reply::bulk(call.client.name);
}

reply client_setname(redis_call& call, const client_directory& clients) {
  if (auto error = check_client_name(call.arguments[2]); error.is_error())
    return error;
  call.client.name = call.arguments[2];
  clients.update_labels(call.client);
  return reply::ok();
}

/// Accepts any attribute and text, unlike Redis, because releases did.
reply client_setinfo(redis_call& call, const client_directory& clients) {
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
  // A transaction may outlive its session.
  if (auto* link = clients.find(call.client.id))
    link->set_label(
      is_name ? client_label::library : client_label::library_version, text);
  return reply::ok();
}

reply client_reply(redis_call& call, const client_directory& clients) {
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
  // This reply is sent even after CLIENT REPLY SKIP.
  if (mode == "on" && !call.connection->has_left)
    clients.at(call.client.id).send_ahead(reply::ok());
  return no_reply();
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

void client(redis_call& call) {
  struct subcommand {
    size_t min_arguments;
    size_t max_arguments;
    void (*run)(redis_call&);
  };
  static const std::map<std::string, subcommand> all{
    {"caching", {3, 3, handle<set_caching>}},
    {"getname", {2, 2, handle<client_getname>}},
    {"getredir", {2, 2, handle<tracking_redirect>}},
    {"help", {2, 2, handle<client_help>}},
    {"id", {2, 2, handle<client_id>}},
    {"info", {2, 2, handle<client_info>}},
    {"kill", {3, SIZE_MAX, handle<across_nodes>}},
    {"list", {2, SIZE_MAX, handle<across_nodes>}},
    {"no-evict", {3, 3, handle<ignore_client_option>}},
    {"no-touch", {3, 3, handle<ignore_client_option>}},
    {"reply", {3, 3, handle<client_reply>}},
    {"setinfo", {4, 4, handle<client_setinfo>}},
    {"setname", {3, 3, handle<client_setname>}},
    {"tracking", {3, SIZE_MAX, handle<set_tracking>}},
    {"trackinginfo", {2, 2, handle<tracking_info>}},
    {"unblock", {3, SIZE_MAX, handle<across_nodes>}}};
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

void add_client_command(command_rows& out) {
  out.emplace_back("client", -2, flag::spans_workers | flag::keeps_caching,
                   client);
}

} // namespace covey::redis
