#include "covey/actors/node/audit_entry.hpp"

#include "covey/actors/node/node_context.hpp"

namespace covey {

audit_entry certificate_login(const char* port,
                              const core::transport_identity& peer,
                              const std::string& address) {
  return {audit_entry::kind::login, port, peer.name, address, "certificate"};
}

void record_audit(const node_context& node, const audit_entry& x) {
  if (x.what == audit_entry::kind::failed_login)
    ++node.worker.counters.failed_logins;
  if (x.what == audit_entry::kind::refusal)
    ++node.worker.counters.denied_requests;
  if (node.hooks.on_audit)
    node.hooks.on_audit(x);
}

} // namespace covey
