// Creates the certificates of a private CA.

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
std::optional<pem_pair> create_authority(const std::string& name);

/// The certificate in `pair.certificate`, which may have several, that belongs
/// to `pair.key`. Empty if none does.
std::string certificate_of_key(const pem_pair& pair);

/// Whether one of `authorities` has signed the first certificate of the other
/// text. Ignores the dates.
bool is_signed_by(const std::string& certificate,
                  const std::string& authorities);

/// A node's certificate for these names and addresses, or a client's if there
/// are none. Each has a new key and a random serial number. Nothing if the CA's
/// key does not belong to its first certificate.
std::optional<pem_pair>
issue_certificate(const pem_pair& authority, const std::string& name,
                  const std::vector<std::string>& hosts);

} // namespace covey::network
