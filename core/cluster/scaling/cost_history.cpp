#include "covey/core/cluster/scaling/cost_history.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <utility>

namespace covey::core {

void cost_history::add_sample(entry& x, partition_load& load, uint64_t now_ms) {
  load.is_resting = now_ms < x.rests_until_ms;
  load.is_measured = now_ms >= x.measured_from_ms;
  if (!load.is_measured)
    return;
  if (x.sampled_ms != 0) {
    auto passed_ms = now_ms - x.sampled_ms;
    load.cost_us = (x.cost_us * smoothing_ms + load.cost_us * passed_ms)
                   / (smoothing_ms + passed_ms);
  }
  x.cost_us = load.cost_us;
  x.sampled_ms = now_ms;
}

void cost_history::update(const cluster_view& view, balance_input& in,
                          uint64_t now_ms) {
  std::vector<uuid> members;
  for (const auto& m : view.epoch().members)
    if (holds_slots(m))
      members.push_back(m.id);
  auto ends_rests = std::exchange(members_, members) != members;
  if (ends_rests || now_ms > pending_until_ms_)
    pending_.clear();
  in.pending = pending_;
  auto known = std::exchange(entries_, {});
  for (const auto& ks : view.keyspaces()) {
    if (ks.instance == 0)
      continue;
    for (const auto& [id, range] : partition_ranges(ks)) {
      partition_ref ref{ks.instance, id};
      auto& x = entries_[ref] = known[ref];
      x.rests_until_ms = ends_rests ? 0 : x.rests_until_ms;
      auto load = in.partitions.find(ref);
      if (load == in.partitions.end())
        continue;
      if (auto term = load->second.term; x.term != term || x.range != range)
        x = {term, range, now_ms + warm_up_ms, 0, 0, x.rests_until_ms};
      add_sample(x, load->second, now_ms);
    }
  }
}

void cost_history::note_moves(const cluster_view& view,
                              const balance_plan& plan, uint64_t now_ms) {
  if (plan.pending.size() != pending_.size())
    pending_until_ms_ = now_ms + 3 * rest_ms;
  pending_ = plan.pending;
  // A move for the numbers of leaders must not delay one for load. After a
  // cancelled move, the partition still needs another place.
  for (const auto& x : plan.moves)
    if (x.reason != move_reason::running && x.reason != move_reason::leaders)
      entries_[{view.find_keyspace(x.change.keyspace)->instance,
                x.change.partition}]
        .rests_until_ms
        = now_ms + (x.reason == move_reason::cancel ? rest_ms / 10 : rest_ms);
}

} // namespace covey::core
