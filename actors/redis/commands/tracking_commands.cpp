// The subcommands of CLIENT that control client-side caching.

#include "covey/actors/redis/commands/tracking_commands.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/services/key_notifications.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

constexpr size_t max_client_prefixes = 1'024;
/// The keys of a transaction are tracked before its commands run.
constexpr const char* not_in_transaction
  = "ERR CLIENT TRACKING and CLIENT CACHING do not work in a transaction: send "
    "them before MULTI";

/// Returns an error, or nil.
reply parse_tracking(const std::vector<std::string>& line,
                     tracking_options& out) {
  for (size_t i = 3; i < line.size(); ++i) {
    auto option = lower(line[i]);
    auto has_value = i + 1 < line.size();
    if (option == "redirect" && has_value) {
      auto id = core::to_integer(line[++i]);
      if (!id)
        return reply::error(core::not_an_integer);
      out.redirect.client = *id > 0 ? static_cast<uint64_t>(*id) : UINT64_MAX;
    } else if (option == "prefix" && has_value) {
      out.prefixes.insert(line[++i]);
    } else if (option == "bcast") {
      out.is_broadcast = true;
    } else if (option == "optin") {
      out.opts_in = true;
    } else if (option == "optout") {
      out.opts_out = true;
    } else if (option == "noloop") {
      out.skips_own_writes = true;
    } else {
      return reply::error(core::syntax_error);
    }
  }
  return {};
}

/// Null if `next` may replace `current`, which is null if tracking is off.
const char* tracking_conflict(const tracking_options& next,
                              const tracking_options* current) {
  if (!next.is_broadcast && !next.prefixes.empty())
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (current != nullptr && current->is_broadcast != next.is_broadcast)
    return "ERR You can't switch BCAST mode on/off before disabling tracking "
           "for this client, and then re-enabling it with a different mode.";
  if (next.is_broadcast && (next.opts_in || next.opts_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (next.opts_in && next.opts_out)
    return "ERR You can't use both OPTIN and OPTOUT";
  if (current != nullptr
      && ((next.opts_in && current->opts_out)
          || (next.opts_out && current->opts_in)))
    return "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking "
           "for this client, and then re-enabling it with a different mode.";
  auto earlier = current != nullptr ? current->prefixes.size() : 0;
  return earlier + next.prefixes.size() > max_client_prefixes
           ? "ERR a client can track at most 1,024 prefixes: use shorter ones"
           : nullptr;
}

/// Returns an error, or nil.
reply check_tracking(redis_call& call, client_tracking& tracking,
                     const tracking_options& options) {
  const auto* state = tracking.find(call.client.id);
  if (const auto* error = tracking_conflict(
        options, state != nullptr ? &state->options : nullptr))
    return reply::error(error);
  for (const auto& prefix : options.prefixes)
    if (prefix.size() > call.host.max_key_bytes())
      return reply::error("ERR a prefix is longer than limits.key-bytes");
  if (!has_leaders(call.host, scope_of(call.host, call.client).keyspace))
    return reply::error(
      "ERR CLIENT TRACKING needs a keyspace with the policy 'linearizable': "
      "select one, create one with 'covey keyspace add NAME --serves redis:N', "
      "or turn off client-side caching");
  return {};
}

/// Replies once the leaders report their changes, so that the client's first
/// reads are not invalidated at once.
void begin_tracking(redis_host& host, client_tracking& tracking,
                    uint64_t client, tracking_options options, reply_to done) {
  host.workers().call<bool>(
    port_workers::first,
    [](key_notifications& first, const result_to<bool>& respond) {
      first.start_tracking([respond] {
        respond(true);
      });
    },
    [&tracking, client, options = std::move(options),
     done = std::move(done)](bool) {
      auto has_room = tracking.start(client, options);
      done(has_room ? reply::ok()
                    : out_of_memory("OOM the node tracks too many prefixes, so "
                                    "tracking is off: use fewer prefixes"));
    });
}

} // namespace

void set_tracking(redis_call& call, client_tracking& tracking,
                  tracking_redirects& redirects) {
  auto& host = call.host;
  if (call.connection == nullptr)
    return call.done(reply::error(not_in_transaction));
  auto mode = lower(call.arguments[2]);
  tracking_options options;
  auto error = parse_tracking(call.arguments, options);
  if (!error.is_error() && mode != "off")
    error = mode == "on" ? check_tracking(call, tracking, options)
                         : reply::error(core::syntax_error);
  if (error.is_error())
    return call.done(std::move(error));
  if (mode == "off") {
    tracking.stop(call.client.id);
    return call.done(reply::ok());
  }
  if (options.is_broadcast && options.prefixes.empty())
    options.prefixes.emplace();
  if (options.redirect.client == 0)
    return begin_tracking(host, tracking, call.client.id, std::move(options),
                          std::move(call.done));
  redirects.find_target(
    options.redirect.client, call.client.rights->user(),
    [&host, &tracking, client = call.client.id, options,
     done
     = std::move(call.done)](std::optional<tracking_target> found) mutable {
      if (!found)
        return done(reply::error(
          "ERR The client ID you want redirect to does not exist"));
      options.redirect = *found;
      begin_tracking(host, tracking, client, options, done);
    });
}

reply set_caching(redis_call& call, client_tracking& tracking) {
  if (call.connection == nullptr)
    return reply::error(not_in_transaction);
  auto* state = tracking.find(call.client.id);
  if (state == nullptr)
    return reply::error(
      "ERR CLIENT CACHING can be called only when the client is in tracking "
      "mode with OPTIN or OPTOUT mode enabled");
  auto choice = lower(call.arguments[2]);
  if (choice != "yes" && choice != "no")
    return reply::error(core::syntax_error);
  if (choice == "yes" && !state->options.opts_in)
    return reply::error("ERR CLIENT CACHING YES is only valid when tracking is "
                        "enabled in OPTIN mode.");
  if (choice == "no" && !state->options.opts_out)
    return reply::error("ERR CLIENT CACHING NO is only valid when tracking is "
                        "enabled in OPTOUT mode.");
  state->has_exception = true;
  return reply::ok();
}

reply tracking_redirect(redis_call& call, client_tracking& tracking) {
  const auto* state = tracking.find(call.client.id);
  return reply::integer(state != nullptr
                          ? static_cast<int64_t>(state->options.redirect.client)
                          : -1);
}

reply tracking_info(redis_call& call, client_tracking& tracking) {
  const auto* state = tracking.find(call.client.id);
  auto flags = reply::set({reply::bulk(state != nullptr ? "on" : "off")});
  auto prefixes = reply::array();
  if (state != nullptr) {
    const auto& options = state->options;
    for (auto [is_set, name] :
         {std::pair{options.is_broadcast, "bcast"},
          {options.opts_in, "optin"},
          {options.opts_in && state->has_exception, "caching-yes"},
          {options.opts_out, "optout"},
          {options.opts_out && state->has_exception, "caching-no"},
          {options.skips_own_writes, "noloop"},
          {options.redirect.is_broken, "broken_redirect"}})
      if (is_set)
        flags.items.push_back(reply::bulk(name));
    for (const auto& prefix : options.prefixes)
      prefixes.items.push_back(reply::bulk(prefix));
  }
  return reply::map({reply::bulk("flags"), std::move(flags),
                     reply::bulk("redirect"), tracking_redirect(call, tracking),
                     reply::bulk("prefixes"), std::move(prefixes)});
}

} // namespace covey::redis
