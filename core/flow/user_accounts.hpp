// What each user holds of a node's shared connections and client memory.

#pragma once

#include "covey/core/base/live_value.hpp"
#include "covey/core/flow/answer_budget.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace covey::core {

/// One connection's part of its user's account. Empty without a login.
struct user_login {
  /// Copies count as one connection.
  std::shared_ptr<answer_charge> connection;
  /// Counts the open transactions and waits of all of the user's connections.
  std::shared_ptr<answer_budget> memory;
};

/// The caller serializes `connect`. A login may end on any thread.
class user_accounts {
public:
  /// A port that requires a login accepts this many connections, so that one
  /// user with `per_user` of them leaves room for the others.
  static uint64_t connections_of_all_users(uint64_t per_user) {
    return per_user + (per_user + 7) / 8;
  }

  explicit user_accounts(const live_value<uint64_t>& connections_per_user)
    : connections_per_user_(connections_per_user) {}

  /// Nothing if the user has reached its limit of connections.
  std::optional<user_login> connect(const std::string& user);

private:
  struct account {
    answer_budget connections{UINT64_MAX};
    answer_budget memory{UINT64_MAX};
  };

  live_value<uint64_t> connections_per_user_;
  std::map<std::string, std::weak_ptr<account>> accounts_;
};

} // namespace covey::core
