// How strictly a node uses TLS.

#pragma once

#include <cstdint>

namespace covey::network {

/// The steps by which a running cluster switches to TLS.
/// DO NOT REORDER: settings.def lists the names in this order.
enum class tls_mode : uint8_t {
  required,
  /// Dials with TLS, and also accepts plaintext.
  preferred,
  /// Dials in plaintext, and accepts both.
  accepted,
};

/// DO NOT REORDER: settings.def lists the names in this order.
enum class client_certificates : uint8_t { required, optional };

struct tls_options {
  tls_mode mode = tls_mode::required;
  client_certificates certificates = client_certificates::required;
};

} // namespace covey::network
