#include "covey/core/linearizable/splits/stale_load.hpp"

#include "covey/core/raft/group_state.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t stale_load_lifetime_ms = 2000;
constexpr uint64_t stale_load_notice_ms = 10'000;

} // namespace

void stale_load::note_reads(const load_sampler& x) {
  forbids_merge_ = x.forbids_merge();
  load_ = x.load();
  load_.cost_us = std::min(load_.cost_us, x.cost_us());
  read_ticks_ = stale_load_lifetime_ms / raft::tick_ms;
}

bool stale_load::tick() {
  for (auto* ticks : {&read_ticks_, &notice_ticks_, &merge_ticks_})
    *ticks -= *ticks > 0 ? 1 : 0;
  if (read_ticks_ == 0 || notice_ticks_ > 0 || !forbids_merge_)
    return false;
  notice_ticks_ = stale_load_notice_ms / raft::tick_ms;
  return true;
}

void stale_load::delay_merge(uint64_t ms) {
  merge_ticks_ = ms / raft::tick_ms;
}

void stale_load::amend(split_report& x) const {
  x.advises_merge = x.advises_merge && merge_ticks_ == 0;
  if (read_ticks_ > 0)
    x.stale_load = load_;
}

} // namespace covey::core
