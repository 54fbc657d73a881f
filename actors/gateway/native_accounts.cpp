#include "covey/actors/gateway/native_accounts.hpp"

namespace covey {

namespace {

const char* native_command_of(const client_op& op) {
  if (op.is<client_get>())
    return "get";
  if (const auto* put = op.find<client_put>())
    return put->tombstone ? "delete" : "put";
  if (op.is<client_mutate>())
    return "update";
  if (op.is<client_transact>())
    return "transact";
  if (op.is<client_restore>())
    return "restore";
  return op.is<client_feed_read>() ? "changes" : "scan";
}

} // namespace

void native_accounts::begin(const client_op& op,
                            const caf::strong_actor_ptr& sender,
                            bool is_admitted, native_request& out) {
  out.by = node_->cluster.callers.find(sender);
  if (out.by != caller_) {
    caller_ = out.by;
    user_ = meter_.users.number_of(caller_->who.name());
  }
  out.user = user_;
  out.command = native_command_of(op);
  if (!is_admitted)
    return;
  out.keyspace = op.keyspace;
  if (const auto* transact = op.find<client_transact>()) {
    const auto& body = transact->body;
    out.keys = std::make_shared<core::accessed_keys>();
    out.keys->expect(body.conditions.size() + body.steps.size(),
                     ++transactions_);
    for (const auto& x : body.conditions)
      out.keys->add(x.key);
    for (const auto& x : body.steps)
      out.keys->add(x.key);
  } else if (!op.is<page_read>()) {
    out.key = op.key;
  }
}

void native_accounts::end(const native_request& x,
                          const client_session* session,
                          const core::request_cost& cost) {
  auto weight = x.by ? meter_.count(x.user, cost, node_->wall_us()) : 0;
  if (weight <= 0)
    return;
  std::string name;
  std::string address = x.by->address;
  if (session != nullptr) {
    name = session->labels.get(client_label::name);
    address = node_->cluster.callers.endpoint_of(session->handle.node());
  }
  core::request_labels labels{"native", x.by->who.name(), name, address,
                              x.command};
  auto view = node_->newest_view();
  if (const auto* ks = x.keyspace ? view->find_keyspace(*x.keyspace) : nullptr)
    labels.keyspace = ks->name;
  core::accessed_keys key;
  key.add(x.key);
  meter_.sample(labels, x.keys ? *x.keys : key, cost, weight);
}

} // namespace covey
