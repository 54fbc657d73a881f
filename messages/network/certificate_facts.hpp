// What a certificate says, as plain values.

#pragma once

#include "covey/messages/network/openssl_ptr.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::network {

struct certificate_facts {
  /// The subject's first common name, which may hold any bytes.
  std::string name;
  /// In upper-case hexadecimal, as `openssl x509 -serial` prints it.
  std::string serial;
  /// The host names and IP addresses that it is valid for.
  std::vector<std::string> hosts;
  bool is_authority = false;
  /// It is valid for a server, and therefore counts as a node's.
  bool is_node = false;
  /// In seconds since 1970.
  int64_t expiry_s = 0;
};

certificate_facts facts_of(X509& x);
std::string serial_text_of(X509& x);

/// All certificates of a PEM text, in their order.
std::vector<x509_ptr> parse_certificates(const std::string& pem);

/// Of the first certificate of a PEM text. Nothing if it has none.
std::optional<certificate_facts> read_certificate_facts(const std::string& pem);

/// Whether a client that connects to this name or IP address accepts `x`.
bool is_valid_for(X509& x, const std::string& host);

} // namespace covey::network
