// MONITOR: sends the commands of all workers to the clients that watch them.

#pragma once

#include "covey/actors/redis/base/client_directory.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/actors/redis/base/redis_request.hpp"

#include <set>

namespace covey::redis {

/// Each worker has one. Commands never wait for a monitor; one that falls
/// behind is disconnected.
class command_feed {
public:
  command_feed(redis_host& host, client_directory& clients)
    : host_(host), clients_(clients) {}

  void add(uint64_t client);
  void remove(uint64_t client);
  bool contains(uint64_t client) const {
    return monitors_.count(client) != 0;
  }
  /// Call it only while the node has monitors.
  void record(const redis_client& client, const redis_request& request,
              size_t database);
  /// Sends the recorded commands. Returns false if there were none.
  bool flush();

private:
  /// Null: lines were lost.
  void deliver(const std::shared_ptr<const std::string>& lines);

  redis_host& host_;
  client_directory& clients_;
  std::set<uint64_t> monitors_;
  std::string lines_;
};

} // namespace covey::redis
