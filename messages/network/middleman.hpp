// CAF's middleman actor over our own connections.

#pragma once

#include "covey/core/flow/answer_budget.hpp"
#include "covey/messages/caller_directory.hpp"
#include "covey/messages/network/tls_context.hpp"

#include <caf/io/connection_handle.hpp>
#include <caf/io/middleman_actor.hpp>
#include <caf/io/scribe.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace caf::io::network {
class default_multiplexer;
} // namespace caf::io::network

namespace covey::network {

/// What TLS said about the last connection that was lost. Thread-safe.
class loss_note {
public:
  void set(const std::string& text) {
    std::lock_guard<std::mutex> guard{mutex_};
    text_ = text;
  }

  std::string text() const {
    std::lock_guard<std::mutex> guard{mutex_};
    return text_;
  }

private:
  mutable std::mutex mutex_;
  std::string text_;
};

/// Strangers who may be in the middle of a TLS handshake with one port at once.
/// One more, and the oldest of them is cut off.
inline constexpr size_t max_handshakes = 256;

/// A broker of CAF's protocol, and the event loop that runs it.
struct broker_place {
  caf::actor broker;
  caf::io::network::default_multiplexer* loop = nullptr;
};

struct middleman_config {
  /// Null: plain connections.
  tls_context_ptr tls;
  /// For each address of a name.
  std::chrono::milliseconds connect_patience{2000};
  /// Null, or where to note why connections that were dialled are lost.
  std::shared_ptr<loss_note> note;
  /// A connection that was accepted ends when more bytes wait to be sent.
  uint64_t max_unsent_bytes = UINT64_MAX;
  /// Told one line about connections that a port ends or does not take, at most
  /// once a minute for each reason.
  std::function<void(const std::string&)> warn;
  /// Of a node: every native connection gets a `connection_guard`.
  std::shared_ptr<caller_directory> callers;
  /// For the guards of accepted connections.
  std::optional<std::chrono::seconds> login_timeout;
  /// Of a port with TLS: called on the loop when the handshake of an accepted
  /// connection is over, after the broker was told of the connection and before
  /// it gets any data.
  std::function<void(caf::io::connection_handle,
                     const core::transport_identity&)>
    identified;
  /// Of a port: takes over each accepted socket, in place of the port's broker.
  std::function<void(int socket)> hand_off;
  /// The handshakes in progress on one event loop.
  size_t handshake_limit = max_handshakes;
  /// For the guards of accepted connections.
  std::shared_ptr<core::answer_budget> large_messages;
};

/// Takes CAF's connect and publish messages. It blocks while it connects, in a
/// thread of its own; `spawn_dialer` connects without one. Ends by
/// `exit_reason::kill` only.
caf::io::middleman_actor spawn_middleman(caf::actor_system& sys,
                                         middleman_config config);

/// CAF's own broker, on the middleman's loop.
broker_place default_broker(caf::actor_system& sys);

/// Takes over a socket that this process has connected.
caf::expected<caf::io::scribe_ptr>
make_outgoing_connection(caf::io::network::default_multiplexer& loop,
                         int socket, const middleman_config& config);

} // namespace covey::network
