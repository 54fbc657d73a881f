// Runs mutations, and contested gets and puts, as read-modify-write rounds.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"
#include "covey/actors/coordinator/update_runner.hpp"

#include <string>

namespace covey {

/// Once a command is submitted, its round responds to the client; the pending
/// request is no longer needed for that.
class update_path {
public:
  explicit update_path(path_context& cx);

  void start(const pending_request& r, client_mutate& mutation);
  /// Whether a contested get or put at this level is settled by a round.
  bool orders(const pending_request& r, const core::requirement& need) const;
  void settle_get(const pending_request& r);
  /// True if the put is contested and a round has taken over its response.
  bool settle_put(pending_request& r);

  update_runner& runner() {
    return runner_;
  }
  /// Runs rounds and queues their operations and responses. True if it must be
  /// called again after update_runner::pause_us.
  bool advance();

private:
  void submit(const pending_request& r, core::update_command command);
  update_route route(uint32_t keyspace, const std::string& key,
                     const core::update_command& command);

  path_context& cx_;
  update_runner runner_;
};

} // namespace covey
