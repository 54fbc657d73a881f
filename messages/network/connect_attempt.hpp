// TCP connections that are opened without blocking the caller.

#pragma once

#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/detail/socket_guard.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

namespace covey::network {

struct connect_result {
  /// As given to `start_connect`.
  uint64_t id = 0;
  /// Null on failure.
  std::shared_ptr<caf::detail::socket_guard> socket;
  /// The reason for a failure, in a few words.
  std::string error;
  /// Every address of the host refused the connection.
  bool refused = false;
};

struct connect_request {
  uint64_t id = 0;
  std::string host;
  uint16_t port = 0;
  /// For each address of the host. Name resolution comes on top.
  std::chrono::milliseconds timeout{0};
};

/// Destroying it cancels the attempt, and no result is sent afterwards.
using connect_attempt = std::shared_ptr<void>;

/// Tries the addresses of the host in turn, and sends a `connect_result` to
/// `requester`. All attempts of a process share one thread, and up to four more
/// while names are being resolved.
[[nodiscard]] connect_attempt start_connect(connect_request request,
                                            caf::actor_addr requester);

} // namespace covey::network

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::network::connect_result)
