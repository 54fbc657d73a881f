// What operators and their programs can ask a node by HTTP.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/request_latencies.hpp"
#include "covey/messages/handles.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/http/actor_caller.hpp"
#include "covey/runtime/http/console_json.hpp"
#include "covey/runtime/http/history.hpp"
#include "covey/runtime/http/http_server.hpp"
#include "covey/runtime/http/status_reader.hpp"
#include "covey/runtime/loop_monitor.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace covey::runtime {

/// Opens before the node does, and closes after it. Must live longer than the
/// node's actor system.
class operator_port {
public:
  /// Null, and `error` says why, if it cannot listen.
  static std::unique_ptr<operator_port> open(const node_config& settings,
                                             worker_latencies latencies,
                                             std::shared_ptr<loop_monitor> loop,
                                             std::string& error);

  /// Says why the node does not serve yet.
  void waits(std::string why);
  /// The node serves. `child` finds an actor by its name, or returns null.
  void
  serves(caf::actor_system& sys, node_context_ptr node,
         const std::function<caf::strong_actor_ptr(const std::string&)>& child);
  /// It takes no more requests.
  void stops();
  /// It has no more actors to ask.
  void disconnect();

private:
  operator_port(worker_latencies latencies, std::shared_ptr<loop_monitor> loop)
    : latencies_(std::move(latencies)), loop_(std::move(loop)) {}

  /// Null until the node serves.
  node_context_ptr node();
  void answer(const http_request& request, const http_server::reply& reply);
  void answer_health(const std::string& path, const http_server::reply& reply);
  /// Why the node cannot serve the keyspace; empty if it can.
  std::string why_not_serving(const std::string& keyspace);
  void log_in(const http_request& request, const http_server::reply& reply);
  /// For a client without a certificate, while access control is off.
  void answer_anonymous(const http_request& request, const policy_ptr& policy,
                        const http_server::reply& reply);
  /// Responds if the client has the role monitor.
  void answer_user(const std::string& path, const core::credentials& who,
                   const std::string& address, const http_server::reply& reply);
  /// `by` is null until the node serves.
  void answer_page(const std::string& path, const caller_ptr& by,
                   const http_server::reply& reply);
  /// `write` makes a text of that type from the status that `by` may see.
  void
  answer_status(const caller_ptr& by, const http_server::reply& reply,
                const std::string& type,
                std::function<std::string(const wire::StatusReply&)> write);
  void answer_console(const caller_ptr& by, const http_server::reply& reply);
  void sample();
  /// Why the node does not serve; empty if it does.
  std::string why_not_ready();

  bool listens_on_loopback_ = false;
  worker_latencies latencies_;
  std::shared_ptr<loop_monitor> loop_;
  status_reader status_;
  actor_caller<authenticator_actor> logins_;
  actor_caller<surveyor_actor> surveys_;
  std::mutex mutex_;
  /// Null until the node serves.
  node_context_ptr node_;
  std::string why_waiting_ = "the node is starting";
  bool stopping_ = false;
  /// For /health/serving without a keyspace.
  std::string first_database_;
  /// Of the server's thread.
  history minutes_;
  console_json console_;
  /// Ends first.
  std::unique_ptr<http_server> server_;
};

} // namespace covey::runtime
