#include "covey/actors/linearizable/step_sender.hpp"

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/node/operation_slot.hpp"

namespace covey {

namespace {

/// After its deadline. A host answers earlier, even while a leader is busy.
constexpr uint64_t step_lost_after_ms = 60'000;

} // namespace

const core::keyspace* step_sender::find_keyspace(uint32_t id) const {
  const auto* ks = view_->find_keyspace(id);
  return ks != nullptr && ks->instance != 0 ? ks : nullptr;
}

void step_sender::send(uint32_t keyspace, const core::part_address& to,
                       core::transaction_step x, uint64_t deadline_ms,
                       std::function<void(core::step_outcome)> done) {
  auto writes = x.writes();
  auto op = keyspace_scope{keyspace, {}}.at_leader(
    to.key,
    {core::encode_operation(std::move(x)), static_cast<uint16_t>(to.slot)},
    writes);
  op.id = ++next_op_id_;
  op.is_held = context_ && context_->is_held;
  op.deadline_us
    = node_->wall_us() + (deadline_ms - std::min(deadline_ms, now_ms())) * 1000;
  open_.emplace_hint(
    open_.end(), op.id,
    open_step{std::move(done), deadline_ms + step_lost_after_ms, context_});
  const auto* ks = find_keyspace(keyspace);
  auto worker = ks != nullptr ? core::worker_of(partition_of(op, *ks),
                                                node_->worker.count())
                              : node_->worker.index;
  outgoing_[worker].push_back(std::move(op));
}

void step_sender::on_answer(const client_answer& x) {
  auto step = open_.extract(x.id);
  if (!step)
    return;
  auto& open = step.mapped();
  if (open.context)
    open.context->execution_ns += x.execution.ns_of(0);
  run_in(std::move(open.context), [&done = open.done, &x] {
    if (x.code != errc::none)
      return done(x.failure());
    if (auto reply = core::decode_step_reply(x.reply.view()))
      return done(std::move(*reply));
    done(core::step_failure{errc::unavailable, true,
                            "a partition's reply was lost; retry"});
  });
}

void step_sender::tick() {
  round_trip_ms_ = 0;
  for (core::member_index m = 0; m < view_->members(); ++m)
    if (const auto& peer = node_->cluster.peers[m]; peer.up)
      round_trip_ms_ = std::max(round_trip_ms_, peer.distance_us / 1000);
  for (auto& [f, context] : std::exchange(later_, {}))
    run_in(std::move(context), f);
  while (!open_.empty() && open_.begin()->second.lost_at_ms <= now_ms())
    open_.extract(open_.begin())
      .mapped()
      .done(core::step_failure{errc::timed_out, true,
                               "a partition host has restarted"});
}

void step_sender::resolve(const std::vector<replica_report>& replicas) {
  for (const auto& x : replicas)
    for (const auto& part : x.overdue_parts)
      resolver_.resolve(x.keyspace, part);
}

} // namespace covey
