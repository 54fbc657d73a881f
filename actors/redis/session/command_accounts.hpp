// Adds the commands of one Redis connection to the accounts for `covey top`.

#pragma once

#include "covey/actors/redis/session/command_slots.hpp"

namespace covey::redis {

/// Opens the trace of a command that is not a single-key call, and notes its
/// keys, or those of its transaction. The handler consumes the arguments.
void begin_trace(const connection_state& connection,
                 const redis_request& request, running_command& command);

class command_accounts {
public:
  explicit command_accounts(redis_host& host) : meter_(host.meter()) {}

  void count(const running_command& command, const redis_client& client,
             const core::request_cost& cost, uint64_t now_us) {
    if (client.rights != rights_) {
      rights_ = client.rights;
      user_ = meter_.users.number_of(rights_->audited_user());
    }
    if (auto weight = meter_.count(user_, cost, now_us); weight > 0)
      sample(command, client, cost, weight);
  }

private:
  void sample(const running_command& command, const redis_client& client,
              const core::request_cost& cost, double weight);

  request_meter& meter_;
  /// The rights from which `user_` was derived.
  rights_ptr rights_;
  user_number user_{};
};

} // namespace covey::redis
