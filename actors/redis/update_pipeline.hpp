// Batches the pipelined updates that one connection sends for the same key.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::redis {

/// Keeps one request in flight for each key, so commands cannot overtake each
/// other. Commands that arrive meanwhile form the next request and share a
/// round. The caller limits the commands in flight, and does not change the
/// database or consistency level while there are any.
class update_pipeline : public std::enable_shared_from_this<update_pipeline> {
public:
  static bool accepts(const redis_request& request);

  void run(redis_call call);

private:
  struct batch {
    std::vector<std::vector<std::string>> steps;
    std::vector<reply_to> clients;
  };

  void send_next(redis_host& host, const operation_factory& operations,
                 const std::string& key);

  /// The next batch of each key that has a request in flight.
  std::unordered_map<std::string, batch> waiting_;
};

} // namespace covey::redis
