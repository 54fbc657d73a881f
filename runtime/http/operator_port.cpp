#include "covey/runtime/http/operator_port.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/ports/availability.hpp"
#include "covey/messages/client_rules.hpp"
#include "covey/runtime/config/config_cluster.hpp"
#include "covey/runtime/http/console_files.hpp"
#include "covey/runtime/http/host_header.hpp"
#include "covey/runtime/http/metrics.hpp"
#include "covey/runtime/http/status_json.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/security.hpp"

#include <optional>
#include <string_view>
#include <utility>

namespace covey::runtime {

namespace {

constexpr const char* unknown_path
  = "not found; try /, /metrics, /health/live, /health/ready or "
    "/health/serving";
constexpr const char* no_status
  = "the node's status is unavailable; retry later";

void say(const http_server::reply& reply, unsigned status,
         const std::string& line) {
  reply([status, line] {
    return http_answer{status, "text/plain; charset=utf-8", line + "\n"};
  });
}

std::optional<http_answer> console_file(const std::string& path) {
  auto file = [](const std::string& type, std::string_view text) {
    return http_answer{200, type + "; charset=utf-8", std::string{text}};
  };
  if (path == "/")
    return file("text/html", console_files::index_html);
  if (path == "/console.css")
    return file("text/css", console_files::console_css);
  if (path == "/console.js")
    return file("text/javascript", console_files::console_js);
  if (path == "/icon.svg")
    return file("image/svg+xml", console_files::icon_svg);
  return std::nullopt;
}

/// Has the role monitor and no grant, and so sees no keys or arguments.
caller_ptr anonymous_monitor() {
  core::user user;
  user.name = "monitor";
  user.by_certificate = true;
  user.role = core::cluster_role::monitor;
  auto policy = std::make_shared<core::access_policy>();
  policy->enforced = true;
  policy->users.push_back(user);
  core::permissions may{
    *policy,
    {{core::transport_identity::kind::client_certificate, user.name}, {}}};
  return std::make_shared<const caller>(caller{{}, {}, policy, may});
}

} // namespace

std::unique_ptr<operator_port>
operator_port::open(const node_config& settings, worker_latencies latencies,
                    std::shared_ptr<loop_monitor> loop, std::string& error) {
  std::unique_ptr<operator_port> result{
    new operator_port{std::move(latencies), std::move(loop)}};
  if (!settings.redis.databases.empty())
    result->first_database_ = settings.redis.databases.front();
  const auto& at = settings.http;
  result->listens_on_loopback_ = is_loopback(at.address);
  http_server_config config;
  if (at.tls) {
    auto security = settings.security;
    security.tls = network::tls_mode::required;
    // Probes have no certificate.
    security.client_certificate = network::client_certificates::optional;
    config.tls = port_tls(tls_context_of(security), security, "http",
                          [port = result.get()] {
                            return port->node();
                          });
  }
  config.address = at.address;
  config.port = at.port;
  config.tick_period = history::period;
  config.tick = [port = result.get()] {
    port->sample();
  };
  result->server_ = http_server::start(
    config,
    [port = result.get()](const http_request& request, auto reply) {
      port->answer(request, reply);
    },
    error);
  if (result->server_)
    return result;
  error = "cannot listen for HTTP at " + at.address + ":"
          + std::to_string(at.port) + ": " + error
          + "; stop the other process or change http.port";
  return nullptr;
}

void operator_port::serves(
  caf::actor_system& sys, node_context_ptr node,
  const std::function<caf::strong_actor_ptr(const std::string&)>& child) {
  logins_.connect(sys, [child] {
    return caf::actor_cast<authenticator_actor>(child("authenticator"));
  });
  status_.connect(sys, [child] {
    return caf::actor_cast<gateway_actor>(child("gateway"));
  });
  surveys_.connect(sys, [child] {
    return caf::actor_cast<surveyor_actor>(child("surveyor"));
  });
  std::lock_guard<std::mutex> guard{mutex_};
  node_ = std::move(node);
}

void operator_port::waits(std::string why) {
  std::lock_guard<std::mutex> guard{mutex_};
  why_waiting_ = std::move(why);
}

void operator_port::stops() {
  std::lock_guard<std::mutex> guard{mutex_};
  stopping_ = true;
}

void operator_port::disconnect() {
  status_.disconnect();
  logins_.disconnect();
  surveys_.disconnect();
}

std::string operator_port::why_not_ready() {
  std::lock_guard<std::mutex> guard{mutex_};
  if (stopping_)
    return "the node is shutting down";
  if (!node_)
    return why_waiting_;
  if (node_->disk.doubt.is_unconfirmed_copy())
    return why_copy_waits(*node_);
  if (node_->disk.doubt.is_raised())
    return "the node is missing data and refuses reads until it is repaired";
  if (node_->worker.total(&node_counters::disk_failing) != 0
      || node_->worker.total(&node_counters::raft_failing_workers) != 0)
    return "the node has storage errors; see its log";
  return {};
}

std::string operator_port::why_not_serving(const std::string& keyspace) {
  auto why = why_not_ready();
  if (!why.empty())
    return why;
  auto context = node();
  auto view = context->newest_view();
  if (!keyspace.empty() && view->find_keyspace(keyspace) == nullptr)
    return "the keyspace does not exist";
  if (core::is_standby_for(view->epoch(), context->ports, keyspace))
    return "the cluster is a standby";
  if (core::sickness cause = context->cluster.peers[context->self].sickness;
      core::repels_clients(cause, view->spans_data_centres()))
    return std::string{"the node is sick: its "} + core::resource_of(cause)
           + " is slow";
  // Most applications use only the first Redis database.
  for (const auto& x : core::port_problems(view->epoch(), context->ports))
    if (keyspace.empty() && core::database_of_port(x.port).value_or(0) == 0)
      return "port " + x.port + " has no suitable keyspace; see 'covey status'";
  reachable_members members{*view, context->self, [&](core::member_index m) {
                              return m == context->self
                                     || context->cluster.peers[m].up;
                            }};
  auto served
    = core::served_keyspaces(view->epoch(), {{first_database_}, {}, {}});
  auto id
    = core::keyspace_id(keyspace.empty() ? served.databases.at(0) : keyspace);
  if (const auto* ks = view->find_keyspace(id);
      ks != nullptr
      && context->cluster.partition_hosts.is_stranded(ks->instance))
    return "the node cannot reach a leader of the keyspace " + ks->name;
  // Probes are frequent, and only a minority needs the list of replicas.
  if (!is_in_minority(members)) {
    for (const auto& ks : view->caches())
      if (!ks.removed && (keyspace.empty() || keyspace == ks.name)
          && failed_slots(members, {ks.id, {}}) > 0)
        return "the node cannot reach an owner of the cache " + ks.name;
    return {};
  }
  for (auto& x : context->cluster.partition_hosts.replicas())
    if (x.keyspace == id && x.has_copy)
      members.voters[{id, x.partition}] = {x.voter_count, std::move(x.voters)};
  return is_cut_off(members, {id, {}})
           ? "the node reaches too few members to serve the keyspace"
           : "";
}

void operator_port::sample() {
  // Keeps probing, so that infrequent health checks see a blocked loop too.
  loop_->is_blocked(steady_ms());
  std::lock_guard<std::mutex> guard{mutex_};
  if (node_)
    minutes_.add(node_->worker, node_->wall_us() / 1'000);
}

node_context_ptr operator_port::node() {
  std::lock_guard<std::mutex> guard{mutex_};
  return node_;
}

void operator_port::answer(const http_request& request,
                           const http_server::reply& reply) {
  if (request.path.rfind("/health/", 0) == 0)
    return answer_health(request.path, reply);
  auto context = node();
  if (!context)
    return answer_page(request.path, nullptr, reply);
  auto policy = context->cluster.callers.policy();
  core::credentials who{request.transport, {}};
  if (policy->enforced && request.login)
    log_in(request, reply);
  else if (policy->enforced || !who.name().empty())
    answer_user(request.path, who, request.address, reply);
  else
    answer_anonymous(request, policy, reply);
}

void operator_port::answer_anonymous(const http_request& request,
                                     const policy_ptr& policy,
                                     const http_server::reply& reply) {
  // The client's address proves nothing: a sidecar connects from loopback.
  switch (listens_on_loopback_ ? kind_of_host(request.host)
                               : host_kind::forwarded) {
    case host_kind::loopback:
      return answer_page(request.path,
                         std::make_shared<const caller>(caller{
                           {}, {}, policy, core::permissions::unrestricted()}),
                         reply);
    case host_kind::forwarded:
      return answer_page(request.path, anonymous_monitor(), reply);
    case host_kind::foreign:
      return say(reply, 403,
                 "this port listens on loopback, and refuses other host names; "
                 "use localhost or 127.0.0.1 in the URL, or in a proxy's Host "
                 "header");
  }
}

void operator_port::answer_health(const std::string& path,
                                  const http_server::reply& reply) {
  const std::string serving = "/health/serving/";
  auto asks_serving = (path + '/').rfind(serving, 0) == 0;
  if (path != "/health/live" && path != "/health/ready" && !asks_serving) {
    say(reply, 404, unknown_path);
  } else if (loop_->is_blocked(steady_ms())) {
    say(reply, 503, "the event loop is blocked");
  } else if (path == "/health/live") {
    say(reply, 200, "the node is running");
  } else if (asks_serving) {
    auto why
      = why_not_serving(path.substr(std::min(serving.size(), path.size())));
    say(reply, why.empty() ? 200 : 503,
        why.empty() ? "the node is serving" : why);
  } else {
    auto why = why_not_ready();
    say(reply, why.empty() ? 200 : 503,
        why.empty() ? "the node is ready" : why);
  }
}

void operator_port::log_in(const http_request& request,
                           const http_server::reply& reply) {
  auto finish = [this, path = request.path, transport = request.transport,
                 address = request.address,
                 reply](const core::login_result& result) {
    using core::login_outcome;
    if (result.outcome != login_outcome::accepted)
      return say(reply,
                 result.outcome == login_outcome::wrong  ? 401
                 : result.outcome == login_outcome::busy ? 503
                                                         : 429,
                 to_string(result.outcome));
    server_->post([this, path, who = core::credentials{transport, result.login},
                   address, reply] {
      answer_user(path, who, address, reply);
    });
  };
  logins_.call(login_attempt{request.login->user, request.login->password,
                             request.address, "HTTP"},
               core::login_result{core::login_outcome::busy, {}}, finish);
}

void operator_port::answer_user(const std::string& path,
                                const core::credentials& who,
                                const std::string& address,
                                const http_server::reply& reply) {
  auto context = node();
  auto policy = context->cluster.callers.policy();
  core::permissions may{*policy, who};
  if (who.login.user.empty() && !who.name().empty())
    record_audit(*context, certificate_login("http", who.transport, address));
  if (may.has(core::cluster_role::monitor))
    return answer_page(
      path, std::make_shared<const caller>(caller{who, {}, policy, may}),
      reply);
  auto why = core::refusal(who, may, core::cluster_role::monitor);
  record_audit(*context,
               {audit_entry::kind::refusal, "http", who.name(), address, why});
  say(reply, may.is_known() ? 403 : 401, why);
}

void operator_port::answer_page(const std::string& path, const caller_ptr& by,
                                const http_server::reply& reply) {
  if (auto file = console_file(path)) {
    reply([file] {
      return *file;
    });
  } else if (path == "/cluster.json") {
    answer_console(by, reply);
  } else if (path == "/status.json") {
    answer_status(by, reply, "application/json", [this](const auto& status) {
      return status_json(status, latencies_, minutes_);
    });
  } else if (path == "/metrics") {
    answer_status(by, reply, "text/plain; version=0.0.4; charset=utf-8",
                  [this](const auto& status) {
                    return metrics_text(status, latencies_,
                                        node()->accounts().by_user());
                  });
  } else {
    say(reply, 404, unknown_path);
  }
}

void operator_port::answer_status(
  const caller_ptr& by, const http_server::reply& reply,
  const std::string& type,
  std::function<std::string(const wire::StatusReply&)> write) {
  if (!by)
    return say(reply, 503, no_status);
  status_.read([by, reply, type, write = std::move(write)](
                 const status_reader::status_ptr& status) {
    if (!status)
      return say(reply, 503, no_status);
    reply([by, status, type, write] {
      auto visible = *status;
      redact(visible, by->may);
      return http_answer{200, type, write(visible)};
    });
  });
}

void operator_port::answer_console(const caller_ptr& by,
                                   const http_server::reply& reply) {
  if (!by)
    return say(reply, 503, why_not_ready());
  surveys_.call(survey_atom::value, survey_ptr{},
                [this, by, reply](const survey_ptr& survey) {
                  if (!survey)
                    return say(reply, 503, no_status);
                  reply([this, by, survey] {
                    return http_answer{200, "application/json",
                                       console_.write(survey, *by)};
                  });
                });
}

} // namespace covey::runtime
