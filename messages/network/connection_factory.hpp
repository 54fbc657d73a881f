// Turns the accepted sockets of a port into connections on one event loop.

#pragma once

#include "covey/messages/network/connection.hpp"
#include "covey/messages/network/middleman.hpp"
#include "covey/messages/network/rare_word.hpp"

#include <functional>
#include <list>
#include <memory>

namespace covey::network {

/// Only for the thread of its loop.
class connection_factory {
public:
  using identifier
    = std::function<void(connection&, const core::transport_identity&)>;

  connection_factory(caf::io::network::default_multiplexer& loop,
                     const middleman_config& config);

  /// Takes over `fd`. Null if the TLS session cannot be created.
  caf::intrusive_ptr<connection> adopt(native_socket fd);

private:
  /// Connections whose handshake goes on, oldest first.
  using waiting_room = std::list<connection*>;

  caf::intrusive_ptr<connection> secured(native_socket fd,
                                         byte_stream::events on);

  caf::io::network::default_multiplexer& loop_;
  tls_context_ptr tls_;
  uint64_t max_unsent_bytes_;
  size_t handshake_limit_;
  std::shared_ptr<waiting_room> waiting_ = std::make_shared<waiting_room>();
  std::shared_ptr<rare_word> warn_overfull_;
  identifier identify_;
};

} // namespace covey::network
