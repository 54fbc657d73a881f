#include "covey/actors/storage/round_scheduler.hpp"

#include <algorithm>
#include <utility>

namespace covey {

void round_scheduler::submit(shard_request request,
                             std::vector<shard_request>& runnable,
                             answer_groups& ready) {
  auto key = storage_key_of(*context_.view, request.op);
  auto now_us = context_.node->wall_us();
  if (const auto* prepare = request.op.find<replica_prepare>()) {
    core::turn turn{prepare->executor, prepare->round, prepare->ballot,
                    timeout_us};
    turns_.renew(key, turn.round, now_us);
    const auto* holder = turns_.holder(key);
    auto held_ballot = holder != nullptr ? holder->ballot : 0;
    if (turn.ballot <= held_ballot) {
      ready.add(request.from, ballot_refusal(request.op.id, held_ballot));
      return;
    }
    turns_.enter(key, turn, std::move(request), now_us, runnable);
  } else {
    auto round = request.op.as<round_step>().round;
    runnable.push_back(std::move(request));
    turns_.leave(key, round, now_us, runnable);
  }
  for (const auto& cancelled : turns_.take_cancelled())
    ready.add(cancelled.from, ballot_refusal(cancelled.op.id, 0));
}

std::vector<shard_request> round_scheduler::expire() {
  std::vector<shard_request> runnable;
  turns_.expire(context_.node->wall_us(), runnable);
  return runnable;
}

} // namespace covey
