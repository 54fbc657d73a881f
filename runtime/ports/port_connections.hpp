// The sockets of one worker of a port, and their sessions.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/flow/departure_deadline.hpp"
#include "covey/messages/network/rare_word.hpp"
#include "covey/runtime/ports/port_protocol.hpp"

#include <caf/io/broker.hpp>
#include <caf/io/scribe.hpp>

#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

namespace covey::runtime {

/// Moves bytes between sockets and sessions. It stops reading from a session
/// that is full, stops writing to a client that is slow, and disconnects
/// clients that hold too much memory, stay silent or do not log in.
class port_connections {
public:
  using handle = caf::io::connection_handle;

  /// All references outlive this object. `fan_out` runs the writes of shared
  /// messages, so that commands do not queue behind them.
  port_connections(caf::io::broker& self, const port_config& config,
                   const node_context& node, const core::client_memory& memory,
                   core::time_slicer& fan_out);

  /// For `port_session::services` of the connection `x`.
  std::function<void()> output_handler(handle x);
  /// Holds `admission` until the session has ended.
  void add(caf::io::scribe_ptr stream, int socket,
           std::shared_ptr<port_session> session,
           std::shared_ptr<void> admission);
  /// Closes the oldest connection that has not logged in, and returns its
  /// admission. Null if there is none.
  std::shared_ptr<void> evict_pending_login();
  /// Null if the connection has been closed.
  port_session* find(handle x);
  /// As `find`, after the TLS handshake. Ends the session if the certificate
  /// has been revoked meanwhile.
  port_session* identify(handle x, const core::transport_identity& peer);
  /// Ends the sessions whose certificate is revoked. Call it before input is
  /// received. It does nothing until the epoch changes.
  void close_revoked(const core::epoch_id& epoch);
  size_t size() const {
    return connections_.size();
  }
  std::string address_of(handle x);

  void receive(handle x, std::string_view bytes);
  void transferred(const caf::io::data_transferred_msg& x);
  /// The session lives until the commands that have arrived are done, or its
  /// `departure_deadline` has passed.
  void client_left(handle x);
  /// Sends what sessions have for their clients, and enforces the budget.
  void flush();
  bool has_output() const {
    return !dirty_.empty();
  }
  /// Drains all sessions, because the node is stopping.
  void drain();
  void drain_sessions();
  /// Closes the drained connections whose replies have arrived.
  void close_drained();
  bool has_running_commands() const;
  /// Applies the timeouts. Call it about once a second.
  void sweep();

private:
  struct admitted_client {
    std::shared_ptr<port_session> session;
    std::shared_ptr<void> admission;
  };
  /// Its connection is closed. One that this node has closed has no admission.
  struct leaving_client : admitted_client {
    core::departure_deadline deadline{};
  };
  struct connection : admitted_client {
    client_registry::registration registration;
    caf::io::scribe_ptr stream;
    core::transport_identity peer{};
    /// The file descriptor, which `stream` owns. A handle is not one.
    int socket = -1;
    uint64_t heard_ms = 0;
    /// Of its entry in `pending_logins_`, if it has one.
    uint64_t pending_since_ms = 0;
    bool dirty = false;
    /// Not read, because its session is full.
    bool halted = false;
    /// Its client has not taken yet what was sent.
    bool congested = false;
    /// Its messages wait in `fan_out_`.
    bool awaits_fan_out = false;

    void set_halted(bool is_on);
  };

  struct handle_hash {
    size_t operator()(handle x) const noexcept {
      return static_cast<size_t>(x.id());
    }
  };

  uint64_t now_ms() const {
    return node_.wall_us() / 1000;
  }
  // These two may close the connection.
  void send(handle x, connection& to);
  void send_messages(handle x, connection& to);
  /// While the memory budget is exhausted, discards the buffers of clients that
  /// have left, and then disconnects the clients with the largest buffers.
  void evict();
  /// Closes a connection for the memory it holds.
  void drop(handle x, const char* why);
  void close_killed(handle x, std::string_view why);
  void disconnect(handle x);
  /// Starts the time for a login, unless it is running or none is needed.
  void await_login(handle x, connection& c);
  /// The connection that has been without a login for the longest time, if
  /// that began no later than `latest_ms`.
  std::optional<handle> oldest_pending_login(uint64_t latest_ms);
  /// Discards the replies of clients that have left.
  void finish_leaving();
  /// Ends the sessions whose `departure_deadline` has passed.
  void expire_leaving();
  /// Discards the commands that a client has left behind, unless they run.
  void abandon(port_session& x, const char* why);

  caf::io::broker& self_;
  const port_config& config_;
  const node_context& node_;
  const core::client_memory& memory_;
  core::time_slicer& fan_out_;
  std::unordered_map<handle, connection, handle_hash> connections_;
  std::vector<handle> dirty_;
  std::vector<leaving_client> leaving_;
  /// The oldest first. Some may have logged in since they were added.
  std::set<std::pair<uint64_t, handle>> pending_logins_;
  network::rare_word warn_of_logins_;
  /// When `close_revoked` last looked.
  core::epoch_id checked_epoch_;
  policy_ptr checked_policy_ = node_.cluster.callers.policy();
  bool is_draining_ = false;
};

} // namespace covey::runtime
