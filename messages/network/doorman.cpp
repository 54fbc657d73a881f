#include "covey/messages/network/doorman.hpp"

#include "covey/messages/network/connection_factory.hpp"
#include "covey/messages/network/socket.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/io/abstract_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/doorman_impl.hpp>

#include <fcntl.h>

namespace covey::network {

namespace {

using caf::io::network::default_multiplexer;

class doorman : public caf::io::network::doorman_impl {
public:
  doorman(default_multiplexer& loop, native_socket socket,
          const middleman_config& config)
    : doorman_impl(loop, socket), connections_(loop, config),
      warn_full_(config.warn), hand_off_(config.hand_off) {
    // nop
  }

  bool new_connection() override {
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
    if (hand_off_) {
      hand_off_(guard.release());
      return true;
    }
    auto x = connections_.adopt(guard.release());
    if (!x)
      return false;
    auto handle = x->hdl();
    parent()->add_scribe(std::move(x));
    return caf::io::doorman::new_connection(&acceptor_.backend(), handle);
  }

private:
  connection_factory connections_;
  rare_word warn_full_;
  std::function<void(int)> hand_off_;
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
