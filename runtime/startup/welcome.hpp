// What a node prints about its ports when it is ready.

#pragma once

#include "covey/runtime/config/config.hpp"

#include <string>
#include <vector>

namespace covey::runtime {

struct open_port {
  /// Such as "Redis".
  const char* name = "";
  /// Where the socket is really bound. The host may be a wildcard.
  node_address bound;
  /// "TLS", "plaintext" or "TLS and plaintext".
  const char* transport = "";
  /// A command or URL that connects to it; empty if that needs certificates.
  std::string example;
};

/// The ports of a node that has started.
std::vector<open_port> open_ports(const node_config& config);

/// One line for the log.
std::string ports_summary(const std::vector<open_port>& ports);

/// Several lines for people who start a node without a configuration file: the
/// ports, how to connect to them, and the data directory.
std::string welcome_text(const node_config& config,
                         const std::vector<open_port>& ports);

} // namespace covey::runtime
