// Sends single requests to the gateways of a simulated cluster.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <vector>

namespace covey::simulation {

inline wire::PutReply reply_type(const wire::PutRequest&) {
  return {};
}
inline wire::GetReply reply_type(const wire::GetRequest&) {
  return {};
}
inline wire::ScanReply reply_type(const wire::ScanRequest&) {
  return {};
}
inline wire::KeyspaceReply reply_type(const wire::KeyspaceRequest&) {
  return {};
}

template <class Request>
using reply_to = decltype(reply_type(std::declval<Request>()));

/// A client for code that runs outside of actors. It sets deadlines and request
/// IDs. A lost request gets the code `connection_lost`.
class sim_caller {
public:
  sim_caller(caf::actor_system& sys, sim_net& net, sim_cluster& cluster);
  ~sim_caller();
  sim_caller(const sim_caller&) = delete;
  sim_caller& operator=(const sim_caller&) = delete;

  /// Makes one attempt, through `via` or a random node.
  template <class Request>
  void send(Request request, std::function<void(const reply_to<Request>&)> done,
            std::optional<host> via = {});

  /// Runs the simulation until each request has succeeded or has failed several
  /// times. Returns the last reply to each.
  template <class Request>
  std::vector<reply_to<Request>> call_all(const std::vector<Request>& requests,
                                          std::optional<host> via = {});

  template <class Request>
  reply_to<Request> call(const Request& request, std::optional<host> via = {}) {
    return call_all(std::vector{request}, via).front();
  }

  /// Runs the simulation until every request has its reply.
  void await_replies();

private:
  sim_net& net_;
  sim_cluster& cluster_;
  caf::actor actor_;
  std::deque<std::function<void(caf::event_based_actor*)>> unsent_;
  uint64_t pending_ = 0;
  uint64_t last_id_ = 0;
};

/// These requests use strict quorums and the level QUORUM.
wire::PutRequest make_put(const std::string& keyspace, const std::string& key,
                          const std::string& value);
wire::GetRequest make_get(const std::string& keyspace, const std::string& key);
/// A Redis command whose first argument is its key.
wire::PutRequest make_command(const std::string& keyspace,
                              const std::vector<std::string>& command);

template <class Request>
Request at_level(core::consistency_level level, Request request) {
  request.set_level(static_cast<uint32_t>(level));
  return request;
}

/// The error of the first reply that has one; otherwise empty.
template <class Reply>
std::string first_error(const std::vector<Reply>& replies) {
  for (const auto& x : replies)
    if (x.code() != 0)
      return "error " + std::to_string(x.code()) + ": " + x.text();
  return {};
}

} // namespace covey::simulation
