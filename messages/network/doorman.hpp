// Takes the connections of one port, plain or TLS, for a broker of CAF's.

#pragma once

#include "covey/messages/network/middleman.hpp"

#include <caf/io/doorman.hpp>
#include <caf/io/network/native_socket.hpp>

namespace caf::io::network {
class default_multiplexer;
} // namespace caf::io::network

namespace covey::network {

/// Owns `socket`, which listens. Of `config` it takes TLS, the bound of unsent
/// bytes, and whom to warn. For a broker's `add_doorman`.
caf::io::doorman_ptr make_doorman(caf::io::network::default_multiplexer& loop,
                                  caf::io::network::native_socket socket,
                                  const middleman_config& config);

/// Like `make_doorman`, but the caller keeps `socket`, which goes on listening
/// after the broker has exited. Null if no file descriptor is available.
caf::io::doorman_ptr
make_shared_doorman(caf::io::network::default_multiplexer& loop,
                    caf::io::network::native_socket socket,
                    const middleman_config& config);

} // namespace covey::network
