// Which messages a client may send to the native port, and with which rights.

#pragma once

#include "covey/messages/caller_directory.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/watch.pb.h"

#include <caf/atom.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace covey {

/// A message that clients may send. All others need a node's certificate.
struct client_message {
  /// As CAF writes the types of a message.
  std::string_view types;
  /// The first element if that is an atom, otherwise 0.
  uint64_t atom = 0;
  bool to_supervisor = false;
  bool to_gateway = false;
};

inline constexpr std::string_view login_types = "@<>+covey::wire::LoginRequest";

const std::vector<client_message>& client_messages();

// Each returns why the caller may not make the request, or nothing.

std::string refusal(const caller& by, core::keyspace_right needed,
                    std::string_view keyspace);
std::string refusal(const caller& by, core::cluster_role needed);
std::string refusal(const caller& by, const wire::StatusRequest& in);
std::string refusal(const caller& by, const wire::RingRequest& in);
std::string refusal(const caller& by, const wire::KeyspaceRequest& in);
std::string refusal(const caller& by, const wire::MemberRequest& in);
std::string refusal(const caller& by, const wire::RepairRequest& in);
std::string refusal(const caller& by, const wire::MoveRateRequest& in);
std::string refusal(const caller& by, const wire::UserRequest& in);
std::string refusal(const caller& by, const wire::WatchRequest& in);

/// Removes what the caller may not see from a status.
void redact(wire::StatusReply& reply, const core::permissions& may);
/// Without the role `monitor`, the caller sees only the DynamoDB tables on
/// which it has a right.
void redact_tables(wire::StatusReply& reply, const caller& by);

} // namespace covey
