#include "covey/messages/network/dialer.hpp"

#include "covey/messages/errors.hpp"
#include "covey/messages/network/middleman.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <set>
#include <string>

namespace covey::network {

namespace {

struct dialer_state {
  caf::actor connections;
  std::shared_ptr<loss_note> note = std::make_shared<loss_note>();
  static inline constexpr const char* name = "dialer";
};

caf::error unavailable(std::string reason) {
  return caf::make_error(errc::unavailable, std::move(reason));
}

/// Why what accepted our connection is no node to us.
std::string silence(bool tls, const std::string& note) {
  if (!note.empty())
    return "TLS failed: " + note;
  if (tls)
    return "connected, but the handshake failed; check that the node uses TLS "
           "and accepts this certificate";
  return "connected, but the handshake failed; the node may be unresponsive or "
         "may require TLS";
}

using dialer_pointer = connector_actor::stateful_pointer<dialer_state>;

void log_in(dialer_pointer self, const login_secret& secret,
            const supervisor_actor& node,
            caf::typed_response_promise<supervisor_actor> promise) {
  wire::LoginRequest request;
  request.set_user(secret.user);
  request.set_password(secret.password);
  self
    ->request(caf::actor_cast<login_actor>(node), login_patience,
              std::move(request))
    .then(
      [node, promise](const wire::LoginReply& reply) mutable {
        if (reply.code() == 0)
          promise.deliver(node);
        else if (static_cast<errc>(reply.code()) == errc::permission_denied)
          promise.deliver(
            caf::make_error(errc::permission_denied, reply.text()));
        else
          promise.deliver(unavailable(reply.text()));
      },
      [promise](const caf::error&) mutable {
        promise.deliver(
          unavailable("the login got no response; the node may be "
                      "busy, or too old to have users"));
      });
}

connector_actor::behavior_type
dialer(connector_actor::stateful_pointer<dialer_state> self,
       const dialer_config& config) {
  middleman_config settings;
  settings.tls = config.tls;
  settings.callers = config.callers;
  settings.connect_patience = config.connect_patience;
  settings.note = self->state.note;
  self->state.connections
    = spawn_connection_cache(self->system(), settings, config.route);
  // It is of no use without.
  self->link_to(self->state.connections);
  self->attach_functor([connections = self->state.connections] {
    caf::anon_send_exit(connections, caf::exit_reason::kill);
  });
  auto patience = config.connect_patience + config.greeting_patience;
  return {
    [self, patience, tls = config.tls != nullptr,
     login = config.login](dial_atom, const std::string& host, uint16_t port) {
      auto promise = self->make_response_promise<supervisor_actor>();
      self->state.note->set({});
      self
        ->request(self->state.connections, patience, caf::connect_atom::value,
                  host, port)
        .then(
          [self, promise,
           login](const caf::node_id&, const caf::strong_actor_ptr& peer,
                  const std::set<std::string>& interface) mutable {
            if (!peer)
              promise.deliver(unavailable("no node is ready at this address"));
            else if (!self->system().assignable<supervisor_actor>(interface))
              promise.deliver(
                unavailable("the service at this address is not a covey node"));
            else if (login.user.empty())
              promise.deliver(caf::actor_cast<supervisor_actor>(peer));
            else
              log_in(self, login, caf::actor_cast<supervisor_actor>(peer),
                     promise);
          },
          [self, promise, tls](const caf::error& err) mutable {
            if (err == errc::unavailable)
              promise.deliver(err);
            else
              promise.deliver(
                unavailable(silence(tls, self->state.note->text())));
          });
      return promise;
    },
  };
}

} // namespace

connector_actor spawn_dialer(caf::actor_system& sys, dialer_config config) {
  return sys.spawn(dialer, std::move(config));
}

} // namespace covey::network
