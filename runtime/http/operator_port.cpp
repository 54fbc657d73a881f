#include "covey/runtime/http/operator_port.hpp"

#include "covey/runtime/http/metrics.hpp"
#include "covey/runtime/http/status_json.hpp"
#include "covey/runtime/http/status_page.hpp"
#include "covey/runtime/node_clocks.hpp"

#include <utility>

namespace covey::runtime {

namespace {

void say(const http_server::reply& reply, unsigned status,
         const std::string& line) {
  reply([status, line] {
    return http_answer{status, "text/plain; charset=utf-8", line + "\n"};
  });
}

} // namespace

std::unique_ptr<operator_port>
operator_port::open(const http_section& at,
                    std::shared_ptr<const request_latencies> latencies,
                    std::shared_ptr<loop_monitor> loop, std::string& error) {
  std::unique_ptr<operator_port> result{
    new operator_port{std::move(latencies), std::move(loop)}};
  http_server_config config;
  config.address = at.address;
  config.port = at.port;
  config.tick_period = history::period;
  config.tick = [port = result.get()] {
    port->sample();
  };
  result->server_ = http_server::start(
    config,
    [port = result.get()](const std::string& path, auto reply) {
      port->answer(path, reply);
    },
    error);
  if (result->server_)
    return result;
  error = "cannot listen for HTTP at " + at.address + ":"
          + std::to_string(at.port) + ": " + error
          + "; stop the other process or change http.port";
  return nullptr;
}

void operator_port::serves(caf::actor_system& sys, node_context_ptr node,
                           std::function<gateway_actor()> gateway) {
  status_.connect(sys, std::move(gateway));
  std::lock_guard<std::mutex> guard{mutex_};
  node_ = std::move(node);
}

void operator_port::stops() {
  std::lock_guard<std::mutex> guard{mutex_};
  stopping_ = true;
}

void operator_port::disconnect() {
  status_.disconnect();
}

std::string operator_port::why_not_ready() {
  std::lock_guard<std::mutex> guard{mutex_};
  if (stopping_)
    return "the node is shutting down";
  if (!node_)
    return "the node is starting";
  if (node_->disk.lost)
    return "the node is missing data and refuses reads until it is repaired";
  return {};
}

void operator_port::sample() {
  // Keeps probing, so that infrequent health checks see a blocked loop too.
  loop_->is_blocked(steady_ms());
  std::lock_guard<std::mutex> guard{mutex_};
  if (node_)
    minutes_.add(node_->worker.counters, node_->wall_us() / 1'000);
}

void operator_port::answer(const std::string& path,
                           const http_server::reply& reply) {
  if (path == "/") {
    reply([] {
      return http_answer{200, "text/html; charset=utf-8", status_page};
    });
  } else if (path == "/status.json") {
    answer_status(reply, "application/json", [this](const auto& status) {
      return status_json(status, *latencies_, minutes_);
    });
  } else if (path == "/metrics") {
    answer_status(reply, "text/plain; version=0.0.4; charset=utf-8",
                  [this](const auto& status) {
                    return metrics_text(status, *latencies_);
                  });
  } else if ((path == "/health/live" || path == "/health/ready")
             && loop_->is_blocked(steady_ms())) {
    say(reply, 503, "the event loop is blocked");
  } else if (path == "/health/live") {
    say(reply, 200, "the node is running");
  } else if (path == "/health/ready") {
    auto why = why_not_ready();
    say(reply, why.empty() ? 200 : 503,
        why.empty() ? "the node is ready" : why);
  } else {
    say(reply, 404,
        "not found; try /, /metrics, /health/live or /health/ready");
  }
}

void operator_port::answer_status(
  const http_server::reply& reply, const std::string& type,
  std::function<std::string(const wire::StatusReply&)> write) {
  status_.read([reply, type, write = std::move(write)](
                 const status_reader::status_ptr& status) {
    if (status)
      reply([status, type, write] {
        return http_answer{200, type, write(*status)};
      });
    else
      say(reply, 503, "the node's status is unavailable; retry later");
  });
}

} // namespace covey::runtime
