// Creates the certificates of a private CA, as scripts/make-certs.sh does.

#pragma once

#include <optional>
#include <string>
#include <vector>

namespace covey::network {

struct pem_pair {
  std::string certificate;
  std::string key;
};

inline constexpr int certificate_days = 825;

/// Nothing if OpenSSL fails.
std::optional<pem_pair> create_authority();

/// A node's certificate for these names and addresses, or a client's if there
/// are none. Nothing if the CA's files are not a matching pair.
std::optional<pem_pair>
issue_certificate(const pem_pair& authority, const std::string& name,
                  const std::vector<std::string>& hosts);

} // namespace covey::network
