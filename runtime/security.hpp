// Turns the security settings into what the actors and ports of a node need.

#pragma once

#include "covey/messages/network/tls_context.hpp"
#include "covey/runtime/config/config.hpp"

namespace covey {
struct node_context;
} // namespace covey

namespace covey::runtime {

struct wiring_options;

/// Null without TLS.
network::tls_context_ptr tls_context_of(const security_section& settings,
                                        network::tls_context::warning warn
                                        = {});

/// Gives the node whose revoked certificates a port refuses, or null while it
/// starts. Any thread may call it.
using node_source = std::function<std::shared_ptr<const node_context>()>;

/// The context for accepting connections on one port, which is named as in the
/// audit log. Rejected certificates are written there. Null if `tls` is.
network::tls_context_ptr port_tls(const network::tls_context_ptr& tls,
                                  const security_section& settings,
                                  const char* port, node_source node = {});

/// False, and `error`, if access control is on but the node could not prove to
/// its peers that it is a node.
bool can_enforce(const core::epoch& epoch, const security_section& settings,
                 storage::failure& error);

/// Adds the password hashes and the watch on the certificates. `tls` may be
/// null.
void wire_security(const network::tls_context_ptr& tls,
                   const node_config& config, const node_context& node,
                   wiring_options& options);

} // namespace covey::runtime
