#include "covey/actors/redis/operation_factory.hpp"

#include "covey/core/redis/pack_arguments.hpp"

#include <memory>
#include <utility>

namespace covey::redis {

template <class Body>
client_op operation_factory::make(std::string_view key, Body body) const {
  client_op op;
  op.body = std::move(body);
  op.keyspace = keyspace_;
  op.level = level_;
  op.latest_only = true;
  op.key.assign(key);
  return op;
}

client_op operation_factory::get(std::string_view key) const {
  return make(key, client_get{});
}

client_op operation_factory::scan(std::string_view after_key,
                                  client_scan page) const {
  return make(after_key, std::move(page));
}

client_op operation_factory::put(std::string_view key, core::shared_bytes value,
                                 uint64_t expires_at_ms) const {
  client_put body;
  body.replaces = true;
  body.value = std::move(value);
  body.expires_at_ms = expires_at_ms;
  return make(key, std::move(body));
}

client_op operation_factory::remove(std::string_view key) const {
  client_put body;
  body.replaces = true;
  body.tombstone = true;
  return make(key, std::move(body));
}

client_op
operation_factory::mutate(std::string_view key,
                          const std::vector<std::string>& command) const {
  client_mutate body;
  body.replaces = true;
  body.command = core::encode(command);
  return make(key, std::move(body));
}

client_op operation_factory::transact(std::string_view key,
                                      core::key_transaction transaction) const {
  for (auto& step : transaction.steps)
    core::pack_arguments(step);
  client_mutate body;
  body.replaces = true;
  body.transaction
    = std::make_shared<core::key_transaction>(std::move(transaction));
  return make(key, std::move(body));
}

client_op operation_factory::get_siblings(std::string_view key) const {
  auto op = get(key);
  op.latest_only = false;
  return op;
}

client_op operation_factory::put_with_context(std::string_view key,
                                              client_put body) const {
  auto op = make(key, std::move(body));
  op.latest_only = false;
  return op;
}

client_op operation_factory::at_leader(std::string_view key, uint16_t slot,
                                       const core::operation& operation,
                                       bool writes) const {
  return at_leader(key, slot, core::encode_operation(operation), writes);
}

client_op operation_factory::at_leader(std::string_view key, uint16_t slot,
                                       core::shared_bytes encoded,
                                       bool writes) const {
  partition_operation body{std::move(encoded), slot};
  return writes ? make(key, client_execute{{}, std::move(body)})
                : make(key, client_query{{}, std::move(body)});
}

client_op operation_factory::conditional_write(core::transaction body) const {
  const auto& step = body.steps.front();
  auto key = step.key;
  auto bytes = key.size() + step.value.size();
  return make(key, client_transact{{}, std::move(body), bytes});
}

} // namespace covey::redis
