// The sessions of native clients, with their response buffers.

#pragma once

#include "covey/actors/gateway/gateway_config.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/core/flow/answer_forecast.hpp"
#include "covey/core/flow/answer_window.hpp"
#include "covey/messages/handles.hpp"

#include <map>
#include <string>
#include <vector>

namespace covey {

struct client_session : client_activity {
  /// They do not count in `in_flight`.
  uint64_t feed_waits = 0;
  /// Never 0 and never reused. Actor IDs would collide between processes.
  uint64_t id = 0;
  client_session_actor handle;
  core::reads_under_way reads;
  /// Encoded responses that have not been sent yet.
  std::string output;
  /// Responses that have been sent but not acknowledged.
  core::answer_window window;
  /// Charges `output` and `window` to the node's budget.
  core::answer_charge charge;
  // For `covey clients`.
  std::string agent;
  uint64_t opened_us = 0;
  client_registry::registration registration;
};

/// Tells a client that it has no session.
wire::ClientWelcome session_error(errc code, const char* text);

/// Buffers responses and applies flow control; the caller sends the messages.
/// A pointer to a session is valid until that session is closed.
class client_sessions {
public:
  client_sessions(gateway_config config, node_context_ptr node);

  /// Null if there is no such session.
  client_session* find(uint64_t id);
  client_session* find(const caf::actor_addr& client);
  /// Opens a session for a client that has none. Null at `max_clients`.
  client_session* open(const client_session_actor& client);
  /// Resets flow control, because both sides count bytes from the welcome.
  /// The session's output must be empty.
  wire::ClientWelcome welcome(client_session& session,
                              const wire::ClientHello& hello,
                              const core::cluster_view& view) const;
  void close(const caf::actor_addr& client);

  /// Buffers a response, or `overloaded` if its values exceed the window.
  /// Returns true if the batch is full and must be sent now.
  bool append(client_session& session, client_answer& response,
              const core::epoch_id& epoch);
  /// Empties the session's buffer and counts its bytes as sent.
  std::string take_output(client_session& session);
  /// Calls `send(session)` for each session that has buffered responses.
  template <class Send>
  void flush(Send send) {
    for (auto id : unsent_)
      if (auto* session = find(id); session && !session->output.empty())
        send(*session);
    unsent_.clear();
  }
  /// `total_bytes` is what the client has read since its welcome.
  void acknowledge(client_session& session, uint64_t total_bytes);

  /// Marks sessions whose backlog has not moved within the timeout.
  void mark_stalled();
  /// Closes stalled and overflowing sessions, and returns their clients.
  std::vector<client_session_actor> evict();

private:
  gateway_config config_;
  node_context_ptr node_;
  std::map<uint64_t, client_session> sessions_;
  std::map<caf::actor_addr, uint64_t> ids_;
  uint64_t last_id_ = 0;
  std::vector<uint64_t> unsent_;
  std::vector<uint64_t> to_evict_;
  // Reused to avoid allocations.
  wire::PutReply put_reply_;
  wire::GetReply get_reply_;
  wire::ScanReply scan_reply_;
};

} // namespace covey
