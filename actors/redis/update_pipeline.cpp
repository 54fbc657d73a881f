#include "covey/actors/redis/update_pipeline.hpp"

#include <utility>

namespace covey::redis {

bool update_pipeline::accepts(const redis_request& request) {
  const auto& spec = *request.spec;
  return spec.writes && spec.is_value_command() && !spec.has(flag::no_batch)
         && request.is_valid() && !spec.is_blind_write(request.arguments)
         && (!spec.has(flag::per_key) || request.arguments.size() == 2);
}

void update_pipeline::run(redis_call call) {
  auto [entry, is_idle] = waiting_.try_emplace(call.arguments[1]);
  entry->second.steps.push_back(std::move(call.arguments));
  entry->second.clients.push_back(std::move(call.done));
  if (is_idle)
    send_next(call.host, call.operations(), entry->first);
}

void update_pipeline::send_next(redis_host& host,
                                const operation_factory& operations,
                                const std::string& key) {
  auto next = std::exchange(waiting_.at(key), {});
  if (next.steps.empty()) {
    waiting_.erase(key);
    return;
  }
  host.count_shared_writes(next.steps.size() - 1);
  auto op
    = operations.transact(key, {std::move(next.steps), std::nullopt,
                                host.max_transaction_reply_bytes(), true});
  send_update(host, std::move(op),
              [self = shared_from_this(), &host, operations, key,
               clients = std::move(next.clients)](const core::reply& x) {
                for (size_t i = 0; i < clients.size(); ++i)
                  clients[i](x.is_error() ? x : x.items[i]);
                self->send_next(host, operations, key);
              });
}

} // namespace covey::redis
