// Builds the gateway operations of a Redis client.

#pragma once

#include "covey/core/consensus/operation.hpp"
#include "covey/core/updates/update_command.hpp"
#include "covey/messages/client_operations.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::redis {

/// Holds a copy of the client's keyspace and consistency level, so a command
/// can keep using it after the client has changed them or disconnected.
class operation_factory {
public:
  operation_factory(uint32_t keyspace, core::consistency level)
    : keyspace_(keyspace), level_(level) {}

  /// Reads the latest sibling.
  client_op get(std::string_view key) const;
  /// Reads the page that starts after `after_key`.
  client_op scan(std::string_view after_key, client_scan page) const;
  /// These four replace all siblings.
  client_op put(std::string_view key, core::shared_bytes value,
                uint64_t expires_at_ms = 0) const;
  client_op remove(std::string_view key) const;
  client_op mutate(std::string_view key,
                   const std::vector<std::string>& command) const;
  client_op transact(std::string_view key,
                     core::key_transaction transaction) const;

  /// Reads all siblings and their context.
  client_op get_siblings(std::string_view key) const;
  /// Replaces only the siblings that `body.context` covers.
  client_op put_with_context(std::string_view key, client_put body) const;

  // For linearizable keyspaces.
  /// Runs at the leader of the partition of `slot`. `key` may be empty.
  client_op at_leader(std::string_view key, uint16_t slot,
                      const core::operation& operation, bool writes) const;
  client_op at_leader(std::string_view key, uint16_t slot,
                      core::shared_bytes encoded, bool writes) const;
  /// `body` has one step.
  client_op conditional_write(core::transaction body) const;

private:
  template <class Body>
  client_op make(std::string_view key, Body body) const;

  uint32_t keyspace_;
  core::consistency level_;
};

} // namespace covey::redis
