// Opens the socket of a protocol's port.

#pragma once

#include "covey/runtime/ports/basic_port.hpp"
#include "covey/runtime/startup/listening.hpp"

#include <caf/io/network/default_multiplexer.hpp>

namespace covey::runtime {

/// The settings of a port's section that can change while the port serves.
template <class Section>
void store_live_values(const node_config& config, const Section& at,
                       const port_config& out) {
  out.max_value_bytes.store(config.limits.value_bytes);
  out.max_clients.store(at.clients);
  out.idle_ms.store(
    static_cast<uint64_t>(std::chrono::milliseconds{at.idle}.count()));
}

/// `at` is the port's section of `config`. Sets what all protocols have in
/// common, or returns false and sets `error`.
template <class Section>
bool open_port_socket(const node_config& config, const Section& at,
                      port_config& out, storage::failure& error) {
  auto socket = caf::io::network::new_tcp_acceptor_impl(
    at.port, listen_host(config.node, at).c_str(), true);
  if (!socket) {
    error = why_not_listening(config.node, at);
    return false;
  }
  out.socket = *socket;
  out.socket_owner.emplace(*socket);
  out.client_answer_bytes = config.limits.client_answer_mb << 20;
  store_live_values(config, at, out);
  out.connection_group = config.runtime.connection_group;
  out.login_timeout = config.security.login_timeout;
  return true;
}

/// For a port that runs on `basic_port`. Returns null if it sets `error`.
template <class Section>
std::shared_ptr<basic_port_config>
open_basic_port(const char* protocol, const node_config& config,
                const Section& at, storage::failure& error) {
  auto out = std::make_shared<basic_port_config>();
  out->protocol = protocol;
  return open_port_socket(config, at, *out, error) ? out : nullptr;
}

} // namespace covey::runtime
