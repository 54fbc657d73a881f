#include "covey/messages/network/connection_factory.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/io/network/default_multiplexer.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace covey::network {

namespace {

using caf::io::network::default_multiplexer;

/// Detects a vanished peer within two minutes; the default takes two hours.
void enable_keepalive(native_socket fd) {
  caf::io::network::keepalive(fd, true);
  auto set = [fd](int option, int value) {
    ::setsockopt(fd, IPPROTO_TCP, option, &value, sizeof(value));
  };
  set(TCP_KEEPIDLE, 60);
  set(TCP_KEEPINTVL, 15);
  set(TCP_KEEPCNT, 4);
}

/// What happens to a connection once it is known who is at its other end.
connection_factory::identifier identifier_of(default_multiplexer& loop,
                                             const middleman_config& config) {
  auto warn =
    [say = std::make_shared<rare_word>(config.warn)](const std::string& text) {
      (*say)(text);
    };
  return [self = loop.system().node(), callers = config.callers,
          tell = config.tls ? config.identified : nullptr,
          timeout = config.login_timeout, budget = config.large_messages,
          warn](connection& x, const core::transport_identity& peer) {
    if (callers)
      x.guard_with(
        {callers, self, {{}, peer, {}, {}}, warn, false, timeout, budget});
    if (tell)
      tell(x.hdl(), peer);
  };
}

} // namespace

connection_factory::connection_factory(default_multiplexer& loop,
                                       const middleman_config& config)
  : loop_(loop), tls_(config.tls), max_unsent_bytes_(config.max_unsent_bytes),
    handshake_limit_(config.handshake_limit),
    warn_overfull_(std::make_shared<rare_word>(config.warn)),
    identify_(identifier_of(loop, config)) {}

caf::intrusive_ptr<connection> connection_factory::adopt(native_socket fd) {
  caf::detail::socket_guard guard{fd};
  caf::io::network::nonblocking(fd, true);
  enable_keepalive(fd);
  byte_stream::events on;
  on.overfull = [say = warn_overfull_] {
    (*say)("closing a connection: the peer sends requests but does not read "
           "the responses");
  };
  auto x = tls_
             ? secured(fd, std::move(on))
             : caf::make_counted<connection>(loop_, fd, nullptr, std::move(on));
  if (!x)
    return nullptr;
  guard.release();
  if (!tls_)
    identify_(*x, {});
  x->limit_unsent(max_unsent_bytes_);
  return x;
}

caf::intrusive_ptr<connection>
connection_factory::secured(native_socket fd, byte_stream::events on) {
  std::string error;
  auto session = tls_->accept(fd, error);
  if (!session)
    return nullptr;
  if (waiting_->size() >= handshake_limit_)
    waiting_->front()->abort();
  auto place = waiting_->insert(waiting_->end(), nullptr);
  auto leave = [waiting = waiting_, place, gone = false]() mutable {
    if (!gone)
      waiting->erase(place);
    gone = true;
  };
  auto shared = std::make_shared<decltype(leave)>(std::move(leave));
  on.established = [shared, place, identify = identify_](const auto& peer) {
    identify(**place, peer);
    (*shared)();
  };
  on.lost = [shared](const std::string&) {
    (*shared)();
  };
  auto x = caf::make_counted<connection>(loop_, fd, std::move(session),
                                         std::move(on));
  *place = x.get();
  return x;
}

} // namespace covey::network
