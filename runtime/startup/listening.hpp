// Why a port of the node cannot be opened, and what to do.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"

namespace covey::runtime {

/// Why a port could not be opened, and what to do. A name that does not resolve
/// and an address that no interface has are transient: both are common at boot.
storage::failure why_not_listening(const node_section& node);
storage::failure why_not_listening(const http_section& http);
storage::failure why_not_listening(const node_section& node,
                                   const redis_section& redis);
storage::failure why_not_listening(const node_section& node,
                                   const memcached_section& memcached);
storage::failure why_not_listening(const node_section& node,
                                   const dynamodb_section& dynamodb);
storage::failure why_no_other_port(const node_config& config, uint16_t port,
                                   const char* setting);

/// Whether the native port and the protocol ports could be opened now.
bool can_open_ports(const node_config& config, storage::failure& error);

} // namespace covey::runtime
