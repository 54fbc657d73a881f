// One line of the audit log (docs/how-to/security.md).

#pragma once

#include "covey/core/cluster/access/permissions.hpp"

#include <cstdint>
#include <string>

namespace covey {

struct audit_entry {
  /// DO NOT REORDER: runtime/audit_log.cpp has their names in this order.
  enum class kind : uint8_t { login, failed_login, refusal, admin };

  kind what = kind::admin;
  /// A literal in any case: native, redis, memcached, dynamodb or http.
  const char* port = "native";
  /// Empty for an anonymous client.
  std::string user{};
  /// Of the client, without its port.
  std::string address{};
  /// The kind of credentials, the reason for a refusal, or the action.
  std::string text{};
  /// Of an action: started, done, failed or unknown.
  const char* outcome = nullptr;
};

/// The entry for a client that has presented a valid certificate.
audit_entry certificate_login(const char* port,
                              const core::transport_identity& peer,
                              const std::string& address);

struct node_context;

/// Counts a failed login or a refusal, and writes any entry to the audit log.
void record_audit(const node_context& node, const audit_entry& x);

} // namespace covey
