#include "covey/actors/storage/held_writes.hpp"

#include <utility>

namespace covey {

held_writes::held_writes(const shard_context& context)
  : context_(context),
    ledger_(context, context.node->worker.counters.held_writes,
            context.node->worker.counters.held_write_us) {}

bool held_writes::hold_if_too_fast(const replica_asker_actor& from,
                                   replica_op& op, answer_groups& ready) {
  if (queue_.empty() && pacer_.may_write(context_.node->wall_us())) {
    pacer_.charge(1, data_bytes(op));
    return false;
  }
  if (auto waiting = ledger_.enter({from, std::move(op)}, ready))
    queue_.push_back(std::move(*waiting));
  return true;
}

void held_writes::hold_again(std::vector<shard_request> writes,
                             answer_groups& ready) {
  for (auto i = writes.rbegin(); i != writes.rend(); ++i)
    if (auto waiting = ledger_.enter(std::move(*i), ready))
      queue_.push_front(std::move(*waiting));
}

std::optional<shard_request> held_writes::release(answer_groups& ready) {
  while (!queue_.empty() && pacer_.may_write(context_.node->wall_us())) {
    auto waiting = std::move(queue_.front());
    queue_.pop_front();
    if (ledger_.leave(waiting, ready)) {
      pacer_.charge(1, data_bytes(waiting.request.op));
      return std::move(waiting.request);
    }
  }
  return std::nullopt;
}

bool held_writes::admits_background() {
  return pacer_.may_write_in_background(context_.node->wall_us(),
                                        !queue_.empty());
}

} // namespace covey
