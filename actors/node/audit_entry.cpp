#include "covey/actors/node/audit_entry.hpp"

#include "covey/actors/node/node_context.hpp"

namespace covey {

void record_audit(const node_context& node, const audit_entry& x) {
  if (x.what == audit_entry::kind::failed_login)
    ++node.worker.counters.failed_logins;
  if (x.what == audit_entry::kind::refusal)
    ++node.worker.counters.denied_requests;
  if (node.hooks.on_audit)
    node.hooks.on_audit(x);
}

} // namespace covey
