#include "covey/actors/redis/update_pipeline.hpp"

#include <cstdlib>
#include <utility>

namespace covey::redis {

bool update_pipeline::accepts(const std::vector<std::string>& arguments) {
  const auto* command = core::find_value_command(arguments.front());
  // The replies to many GETEX of one value can be too large for one request.
  return command != nullptr && command->writes && command->name != "getex"
         && !core::is_blind(arguments) && keys_of(arguments).size() == 1
         && static_cast<int>(arguments.size()) >= std::abs(command->arity);
}

void update_pipeline::run(redis_call call) {
  auto [entry, is_idle] = waiting_.try_emplace(call.arguments[1]);
  entry->second.steps.push_back(std::move(call.arguments));
  entry->second.clients.push_back(std::move(call.done));
  if (is_idle)
    send_next(call.host, operation(call, client_verb::put, entry->first));
}

void update_pipeline::send_next(redis_host& host, const client_op& request) {
  auto next = std::exchange(waiting_.at(request.key), {});
  if (next.steps.empty()) {
    waiting_.erase(request.key);
    return;
  }
  update_atomically(host, request, std::move(next.steps), std::nullopt,
                    [self = shared_from_this(), &host, request,
                     clients = std::move(next.clients)](const core::reply& x) {
                      for (size_t i = 0; i < clients.size(); ++i)
                        clients[i](x.is_error() ? x : x.items[i]);
                      self->send_next(host, request);
                    });
}

} // namespace covey::redis
