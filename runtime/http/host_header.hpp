// Judges the Host header of a request to a port that listens on loopback.

#pragma once

#include <cstdint>
#include <string_view>

namespace covey::runtime {

enum class host_kind : uint8_t {
  /// The client is on this machine, or at the end of a tunnel to it.
  loopback,
  /// Another IP address, or a name that public DNS cannot have: something
  /// forwards the port, as container runtimes do for `host.docker.internal`.
  forwarded,
  /// The owner of a web page may have pointed this name at the loopback address
  /// (DNS rebinding).
  foreign,
};

/// `header` may have a port. An empty one counts as loopback, because browsers
/// always send it.
host_kind kind_of_host(std::string_view header);

} // namespace covey::runtime
