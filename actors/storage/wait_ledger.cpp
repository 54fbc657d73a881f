#include "covey/actors/storage/wait_ledger.hpp"

#include "covey/actors/node/stale_operation.hpp"

#include <utility>

namespace covey {

std::optional<waiting_request> wait_ledger::enter(shard_request&& request,
                                                  answer_groups& ready) {
  const auto& node = context_.node;
  if (operations_ >= context_.config.max_waiting
      || bytes_ >= context_.config.max_waiting_bytes) {
    ++node->worker.counters.shard_waits_refused;
    ready.add(request.from,
              refusal(request.op.id, errc::overloaded,
                      node->me().name
                        + " has too many requests waiting for its disk; "
                          "retry later"));
    return std::nullopt;
  }
  // A slice would keep the whole burst of a peer, which the limit cannot see.
  if (auto* transfer = request.op.find<record_transfer>())
    transfer->record = transfer->record.str();
  else if (auto* hint = request.op.find<replica_hint>())
    hint->record = hint->record.str();
  ++operations_;
  bytes_ += data_bytes(request.op);
  ++waits_;
  ++node->worker.counters.shard_waiting;
  return waiting_request{std::move(request), node->wall_us()};
}

void wait_ledger::forget(const waiting_request& waiting) {
  --operations_;
  bytes_ -= data_bytes(waiting.request.op);
  waited_us_ += context_.node->wall_us() - waiting.since_us;
  --context_.node->worker.counters.shard_waiting;
}

bool wait_ledger::reject_if_obsolete(const waiting_request& waiting,
                                     answer_groups& ready) {
  const auto& [from, op] = waiting.request;
  auto code = check(op);
  if (code == errc::none)
    return false;
  if (code == errc::stale_epoch)
    ++context_.node->worker.counters.stale_operations;
  ready.add(from, refusal(op.id, code));
  forget(waiting);
  return true;
}

bool wait_ledger::leave(const waiting_request& waiting, answer_groups& ready) {
  if (reject_if_obsolete(waiting, ready))
    return false;
  forget(waiting);
  return true;
}

errc wait_ledger::check(const replica_op& op) const {
  if (closed_)
    return errc::shutting_down;
  if (op.deadline_us < context_.node->wall_us())
    return errc::deadline_expired;
  // A new replica may have copied the slot in the meantime, and would miss a
  // write. The slot may also have been deleted, and a read would find nothing.
  const auto& view = *context_.view;
  const auto* keyspace = view.find_keyspace(op.keyspace);
  if (keyspace == nullptr)
    return errc::unknown_keyspace;
  return is_stale(op, view, *keyspace) ? errc::stale_epoch : errc::none;
}

} // namespace covey
