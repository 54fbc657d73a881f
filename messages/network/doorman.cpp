#include "covey/messages/network/doorman.hpp"

#include "covey/messages/network/connection.hpp"
#include "covey/messages/network/socket.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/io/abstract_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/doorman_impl.hpp>

#include <chrono>
#include <fcntl.h>
#include <list>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace covey::network {

namespace {

using caf::io::network::default_multiplexer;

/// Connections whose handshake goes on, oldest first.
using waiting_room = std::list<connection*>;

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

/// Says a thing once a minute at most: strangers must not fill the log.
class rare_word {
public:
  explicit rare_word(std::function<void(const std::string&)> say)
    : say_(std::move(say)) {
    // nop
  }

  void operator()(const std::string& text) {
    auto now = std::chrono::steady_clock::now();
    if (!say_ || (said_ && now < last_ + std::chrono::minutes{1}))
      return;
    said_ = true;
    last_ = now;
    say_(text);
  }

private:
  std::function<void(const std::string&)> say_;
  bool said_ = false;
  std::chrono::steady_clock::time_point last_;
};

using identifier
  = std::function<void(connection&, const core::transport_identity&)>;

/// What happens to a connection once it is known who is at its other end.
identifier identifier_of(default_multiplexer& loop,
                         const middleman_config& config) {
  auto warn =
    [say = std::make_shared<rare_word>(config.warn)](const std::string& text) {
      (*say)(text);
    };
  return [self = loop.system().node(), callers = config.callers,
          tell = config.tls ? config.identified : nullptr,
          warn](connection& x, const core::transport_identity& peer) {
    if (callers)
      x.guard_with({callers, self, {{}, peer, {}, {}}, warn});
    if (tell)
      tell(x.hdl(), peer);
  };
}

class doorman : public caf::io::network::doorman_impl {
public:
  doorman(default_multiplexer& loop, native_socket socket,
          const middleman_config& config)
    : doorman_impl(loop, socket), tls_(config.tls),
      max_unsent_bytes_(config.max_unsent_bytes),
      waiting_(std::make_shared<waiting_room>()), warn_full_(config.warn),
      warn_overfull_(std::make_shared<rare_word>(config.warn)),
      identify_(identifier_of(loop, config)) {
    // nop
  }

  bool new_connection() override {
    auto& loop = acceptor_.backend();
    auto fd = acceptor_.accepted_socket();
    caf::detail::socket_guard guard{fd};
    // The loop may still have events for us after the broker let go.
    if (detached())
      return false;
    if (!leaves_descriptors(fd)) {
      warn_full_("refusing connections: the process is close to its open file "
                 "limit; raise the limit (ulimit -n), or check for clients "
                 "that open too many connections");
      return false;
    }
    caf::io::network::nonblocking(fd, true);
    enable_keepalive(fd);
    byte_stream::events on;
    on.overfull = [say = warn_overfull_] {
      (*say)("closing a connection: the peer sends requests but does not read "
             "the responses");
    };
    auto x
      = tls_ ? secured(loop, fd, std::move(on))
             : caf::make_counted<connection>(loop, fd, nullptr, std::move(on));
    if (!x)
      return false;
    if (!tls_)
      identify_(*x, {});
    x->limit_unsent(max_unsent_bytes_);
    guard.release();
    auto handle = x->hdl();
    parent()->add_scribe(std::move(x));
    return caf::io::doorman::new_connection(&loop, handle);
  }

private:
  caf::intrusive_ptr<connection>
  secured(default_multiplexer& loop, native_socket fd, byte_stream::events on) {
    std::string error;
    auto session = tls_->accept(fd, error);
    if (!session)
      return nullptr;
    if (waiting_->size() >= max_handshakes)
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
    auto x = caf::make_counted<connection>(loop, fd, std::move(session),
                                           std::move(on));
    *place = x.get();
    return x;
  }

  tls_context_ptr tls_;
  uint64_t max_unsent_bytes_;
  std::shared_ptr<waiting_room> waiting_;
  rare_word warn_full_;
  std::shared_ptr<rare_word> warn_overfull_;
  identifier identify_;
};

class shared_doorman final : public doorman {
public:
  shared_doorman(default_multiplexer& loop, native_socket socket,
                 const middleman_config& config)
    : network::doorman(loop, socket, config) {}

  /// The base class calls shutdown(), which affects all copies of a descriptor.
  void graceful_shutdown() override {
    detach(&acceptor_.backend(), false);
  }
};

} // namespace

caf::io::doorman_ptr make_shared_doorman(default_multiplexer& loop,
                                         caf::io::network::native_socket socket,
                                         const middleman_config& config) {
  auto copy = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
  if (copy < 0)
    return nullptr;
  return caf::make_counted<shared_doorman>(loop, copy, config);
}

caf::io::doorman_ptr make_doorman(default_multiplexer& loop,
                                  caf::io::network::native_socket socket,
                                  const middleman_config& config) {
  return caf::make_counted<doorman>(loop, socket, config);
}

} // namespace covey::network
