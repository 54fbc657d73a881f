// Screens what one native connection of a node sends to CAF.

#pragma once

#include "covey/core/flow/answer_budget.hpp"
#include "covey/messages/caller_directory.hpp"

#include <caf/io/basp/header.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey::network {

/// CAF lets any peer send any message to any actor, claim any process ID, and
/// route messages to other nodes. The guard reads CAF's protocol (BASP) before
/// the broker does. It enters the connection in the directory, and limits a
/// restricted client to the messages in `client_messages`.
class connection_guard {
public:
  /// For a client without a certificate, until it has logged in.
  static constexpr uint32_t max_anonymous_payload = 4 << 10;
  /// A message up to this size needs no room in `setup::large_messages`.
  static constexpr uint32_t max_small_payload = 64 << 10;

  struct setup {
    std::shared_ptr<caller_directory> directory;
    /// This node's process.
    caf::node_id self;
    /// `process` is filled in from the handshake.
    caller_directory::connection peer;
    /// Told why a message was dropped or the connection must be closed.
    std::function<void(const std::string&)> warn;
    /// This node has dialled. CAF uses such a connection in both directions, so
    /// the other end needs an entry in the directory too.
    bool is_outgoing = false;
    /// A restricted connection without a user is closed at its first message
    /// after this time. CAF closes a connection that sends none.
    std::optional<std::chrono::seconds> login_timeout{};
    /// Shared by the node's connections. Counts the announced size of each
    /// message that a client is still sending; a connection whose message does
    /// not fit is closed. Null: no limit.
    std::shared_ptr<core::answer_budget> large_messages{};
  };

  explicit connection_guard(setup x) : setup_(std::move(x)) {}
  ~connection_guard();
  connection_guard(const connection_guard&) = delete;
  connection_guard& operator=(const connection_guard&) = delete;

  enum class verdict : uint8_t {
    deliver,
    drop,
    close,
    /// Hold the header back, and read `payload_bytes` first.
    await_payload,
  };

  /// Each takes its part of a message whole.
  verdict on_header(std::string_view bytes);
  verdict on_payload(std::string_view bytes);
  /// Whether the other end has identified itself as a node's process.
  bool leads_to_node() const {
    return leads_to_node_;
  }
  uint32_t cluster_peers() const {
    return setup_.directory->peers;
  }
  uint32_t payload_bytes() const {
    return header_.payload_len;
  }

private:
  bool is_restricted() const;
  bool is_logged_out() const;
  /// Ends the timeout once the connection has a user, or needs none.
  bool has_missed_login();
  /// Charges the payload that is about to arrive. False if there is no room.
  bool reserve_payload();
  verdict on_handshake(std::string_view payload);
  verdict on_notice(std::string_view payload);
  verdict on_message(std::string_view payload);
  verdict refuse(verdict result, const char* why);

  setup setup_;
  std::chrono::steady_clock::time_point opened_
    = std::chrono::steady_clock::now();
  caf::io::basp::header header_{};
  /// In the directory; 0 before the handshake.
  uint64_t number_ = 0;
  bool leads_to_node_ = false;
  core::answer_charge payload_charge_;
};

} // namespace covey::network
