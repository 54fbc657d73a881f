#include "covey/messages/network/middleman.hpp"

#include "covey/messages/errors.hpp"
#include "covey/messages/network/connection.hpp"
#include "covey/messages/network/doorman.hpp"
#include "covey/messages/network/socket.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>

namespace covey::network {

namespace {

using caf::io::network::default_multiplexer;

class middleman_actor final : public caf::io::middleman_actor_impl {
public:
  middleman_actor(caf::actor_config& settings, caf::actor broker,
                  middleman_config config)
    : middleman_actor_impl(settings, std::move(broker)),
      config_(std::move(config)) {
    // nop
  }

  const char* name() const override {
    return "covey-middleman";
  }

protected:
  caf::expected<caf::io::scribe_ptr> connect(const std::string& host,
                                             uint16_t port) override {
    std::string reason;
    auto fd = connect_tcp(host, port, config_.connect_patience, reason);
    if (fd < 0)
      return caf::make_error(errc::unavailable, reason);
    return make_outgoing_connection(loop(), fd, config_);
  }

  caf::expected<caf::io::doorman_ptr> open(uint16_t port, const char* address,
                                           bool reuse) override {
    auto fd = caf::io::network::new_tcp_acceptor_impl(port, address, reuse);
    if (!fd)
      return std::move(fd.error());
    return make_doorman(loop(), *fd, config_);
  }

private:
  default_multiplexer& loop() {
    return static_cast<default_multiplexer&>(system().middleman().backend());
  }

  middleman_config config_;
};

} // namespace

caf::io::middleman_actor spawn_middleman(caf::actor_system& sys,
                                         middleman_config config) {
  return sys.spawn<middleman_actor, caf::detached + caf::hidden>(
    default_broker(sys).broker, std::move(config));
}

broker_place default_broker(caf::actor_system& sys) {
  return {sys.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP")),
          &static_cast<default_multiplexer&>(sys.middleman().backend())};
}

caf::expected<caf::io::scribe_ptr>
make_outgoing_connection(default_multiplexer& loop, int socket,
                         const middleman_config& config) {
  std::string reason;
  caf::detail::socket_guard guard{socket};
  caf::io::network::keepalive(socket, true);
  std::unique_ptr<tls_session> session;
  if (config.tls && config.tls->options().mode != tls_mode::accepted) {
    session = config.tls->connect(socket, reason);
    if (!session)
      return caf::make_error(errc::unavailable, reason);
  }
  byte_stream::events on;
  if (config.note)
    on.lost = [note = config.note](const std::string& text) {
      note->set(text);
    };
  // The connection owns the function, and so outlives its call.
  auto owner = std::make_shared<connection*>();
  auto identify
    = [owner, callers = config.callers,
       self = loop.system().node()](const core::transport_identity& peer) {
        if (callers)
          (*owner)->guard_with({callers, self, {{}, peer, {}, {}}, {}, true});
      };
  auto is_plain = session == nullptr;
  on.established = identify;
  auto x = caf::make_counted<connection>(loop, socket, std::move(session),
                                         std::move(on));
  *owner = x.get();
  if (is_plain)
    identify({});
  guard.release();
  return caf::io::scribe_ptr{std::move(x)};
}

} // namespace covey::network
