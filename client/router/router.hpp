// The client's actor: sends each request to a node that holds its key.

#pragma once

#include "covey/client/router/call_scheduler.hpp"
#include "covey/client/router/outgoing_burst.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace covey::client {

/// Version of the protocol in messages/client.proto.
inline constexpr uint32_t protocol_version = 1;

using router_actor
  = client_session_actor::extend<caf::reacts_to<call>, caf::reacts_to<go_atom>,
                                 caf::reacts_to<tick_atom>>;

/// Exchanges the messages. Its parts make the decisions, and send nothing.
class router_state {
public:
  static inline constexpr const char* name = "client-router";

  explicit router_state(router_actor::pointer self)
    : self_(self), cx_{self->clock()} {}

  void start(router_config config, connector_actor connector);
  void submit(call& c);
  /// Sends the queued calls, as far as flow control allows.
  void flush();
  void on_tick();
  void on_welcome(const wire::ClientWelcome& welcome);
  void on_burst(const std::string& burst);
  void on_down(const caf::actor_addr& gateway);
  void close() {
    calls_.close();
  }

private:
  /// Defers `flush` until the messages in the mailbox have joined the burst.
  void flush_soon();
  /// Starts the pool's dials, and sets the timer for the next due event.
  void schedule();
  void dial(const node_session& s);
  void send_hello(node_session& s);
  void measure_round_trips();
  node_session* session_of(const caf::actor_addr& gateway) const;
  /// Ends a session that has no calls in flight.
  void disconnect(node_session& s, const std::string& reason);
  /// Ends a session, and fails or retries its calls in flight.
  void lose(node_session& s, const std::string& reason);

  void send_burst(const node_session& s);
  void send(node_session& s, call&& c);
  template <class Request>
  void ask(const node_session& s, const Request& request, router_time deadline);
  template <class Reply>
  void on_frame(node_session& s, std::string_view bytes);
  template <class Reply>
  void on_reply(node_session& s, Reply& reply);
  void on_outcome(node_session& s, call&& c, outcome&& o, core::epoch_id epoch);

  router_actor::pointer self_;
  connector_actor connector_;
  router_context cx_;
  session_pool pool_{cx_};
  node_selector selector_{cx_, pool_};
  call_scheduler calls_{cx_, pool_, selector_};
  outgoing_burst burst_;
  std::unordered_map<caf::actor_addr, node_session*> by_gateway_;
  uint64_t last_id_ = 0;
  bool is_flush_pending_ = false;
  router_time tick_due_ = router_time::max();
  /// The newest epoch that a hello has requested.
  core::epoch_id requested_epoch_;
};

/// Spawn with `sys.spawn(router, config, connector)`; ends with exit_msg.
router_actor::behavior_type
router(loop_pointer<router_actor, router_state> self, router_config config,
       connector_actor connector);

} // namespace covey::client
