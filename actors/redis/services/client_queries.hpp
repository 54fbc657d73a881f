// CLIENT LIST, KILL and UNBLOCK, for the clients of all workers and nodes.

#pragma once

#include "covey/actors/redis/services/client_roles.hpp"

#include <map>
#include <set>

namespace covey::redis {

struct client_filter;

/// Each worker has one.
class client_queries {
public:
  client_queries(redis_host& host, client_directory& clients,
                 const client_roles& roles)
    : host_(host), clients_(clients), roles_(roles) {}

  /// The reply of CLIENT INFO, for a client of this worker.
  core::reply describe(uint64_t client) const;
  /// Runs the command of a client of this worker. Unless that uses the cluster
  /// port, the command also covers the clients of other nodes.
  void run(const redis_client& caller, const std::vector<std::string>& line,
           reply_to done);
  /// The same for this node alone. `caller` is 0 for another node's query.
  void run_here(const std::vector<std::string>& line, uint64_t caller,
                reply_to done);

private:
  /// By client ID.
  using descriptions = std::map<uint64_t, std::string>;

  // These three cover only this worker.
  std::map<uint64_t, client_link*>
  find_sessions(const client_filter& filter) const;
  /// Stops once they are too large for a reply.
  descriptions describe_sessions(const client_filter& filter) const;
  int64_t kill_sessions(const client_filter& filter);

  std::string describe_session(client_link& session) const;
  void list_clients(const std::vector<std::string>& line, reply_to done);
  void kill_clients(const std::vector<std::string>& xs, uint64_t caller,
                    reply_to done);
  void unblock_client(const std::vector<std::string>& xs, reply_to done);

  redis_host& host_;
  client_directory& clients_;
  const client_roles& roles_;
};

} // namespace covey::redis
