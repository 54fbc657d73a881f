#include "covey/runtime/security.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/password.hpp"
#include "covey/runtime/wiring.hpp"

#include <random>

namespace covey::runtime {

network::tls_context_ptr tls_context_of(const security_section& settings,
                                        network::tls_context::warning warn) {
  return network::make_tls_context(
    {settings.certificate, settings.key, settings.ca_file},
    network::tls_role::node, std::move(warn),
    {settings.tls, settings.client_certificate});
}

bool can_enforce(const core::epoch& epoch, const security_section& settings,
                 storage::failure& error) {
  if (!epoch.access.enforced
      || (!settings.certificate.empty()
          && settings.tls != network::tls_mode::accepted))
    return true;
  error = std::string{"access control is on, and needs TLS between the nodes: "
                      "set security.certificate, key and ca-file, and leave "
                      "security.tls at required"};
  return false;
}

void wire_security(const network::tls_context_ptr& tls,
                   const node_context& node, wiring_options& options) {
  std::random_device entropy;
  std::string secret(32, '\0');
  for (auto& byte : secret)
    byte = static_cast<char>(entropy());
  options.logins.matches = network::is_password;
  options.logins.fingerprint = [secret](const std::string& text) {
    return core::sha256_hex(secret + text);
  };
  if (!tls)
    return;
  options.certificate_expiry = [tls] {
    return tls->expiry_s();
  };
  node.worker.counters.dials_with_tls
    = tls->options().mode != network::tls_mode::accepted ? 1 : 0;
  if (tls->options().certificates == network::client_certificates::optional)
    node.cluster.callers.expect_anonymous_clients();
}

} // namespace covey::runtime
