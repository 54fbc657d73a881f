#include "covey/runtime/security.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/network/password.hpp"
#include "covey/runtime/audit_log.hpp"
#include "covey/runtime/wiring.hpp"

#include <random>
#include <string_view>

namespace covey::runtime {

namespace {

/// The address under which clients verify the node's certificate. Empty if the
/// node has only the native port, whose clients verify no names.
std::string host_for_clients(const node_config& config) {
  if (config.redis.port != 0 && !config.redis.announce_address.empty())
    return config.redis.announce_address;
  auto has_port = config.redis.port != 0 || config.memcached.port != 0
                  || config.dynamodb.port != 0;
  return has_port ? config.node.address : std::string{};
}

} // namespace

network::tls_context_ptr tls_context_of(const security_section& settings,
                                        network::tls_context::warning warn) {
  return network::make_tls_context(
    {settings.certificate, settings.key, settings.ca_file},
    network::tls_role::node, std::move(warn),
    {settings.tls, settings.client_certificate});
}

network::tls_context_ptr port_tls(const network::tls_context_ptr& tls,
                                  const security_section& settings,
                                  const char* port, node_source node) {
  if (!tls)
    return nullptr;
  auto audit = [port](const std::string& address, const std::string& reason) {
    write_audit({audit_entry::kind::failed_login, port, {}, address, reason});
  };
  auto is_revoked
    = [source = std::move(node)](const core::transport_identity& peer) {
        auto context = source ? source() : nullptr;
        return context
               && core::is_revoked(*context->cluster.callers.policy(), peer);
      };
  return tls->for_port(
    {settings.allow_tls12 && std::string_view{port} != "native", audit,
     is_revoked});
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
                   const node_config& config, const node_context& node,
                   wiring_options& options) {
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
  tls->on_reload([log = node.log](const std::string& what) {
    log->info("security: loaded new TLS files; {}", what);
  });
  options.certificates = [tls, host = host_for_clients(config)] {
    auto is_matched = host.empty() || tls->is_valid_for(host);
    return certificate_state{tls->expiry_s(), is_matched ? "" : host};
  };
  node.worker.counters.dials_with_tls
    = tls->options().mode != network::tls_mode::accepted ? 1 : 0;
  if (tls->options().certificates == network::client_certificates::optional)
    node.cluster.callers.expect_anonymous_clients();
}

} // namespace covey::runtime
