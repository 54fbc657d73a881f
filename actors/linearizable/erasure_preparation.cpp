#include "covey/actors/linearizable/erasure_preparation.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Also lets a follower hear of the commits before the start.
constexpr uint64_t erasure_check_period_ms = 500;
constexpr size_t max_checks_per_period = 64;
constexpr size_t max_awaited_prefixes = 1000;
/// A replica that needs a trimmed entry gets a snapshot, so one that is only
/// restarting is waited for.
constexpr uint64_t short_patience_ms = 10'000;
constexpr uint64_t long_patience_ms = 600'000;

} // namespace

void erasure_preparation::garbage_check::run(core::row_reader& rows) {
  auto remaining = awaited;
  auto next = cursor;
  while (!remaining.empty() && !rows.get(remaining.back()))
    remaining.pop_back();
  if (remaining.empty() && !next.empty())
    rows.scan(std::exchange(next, {}),
              core::prefix_end(std::string{core::row_key::garbage}),
              [&](std::string_view key, std::string_view) {
                if (remaining.size() < max_awaited_prefixes)
                  remaining.emplace_back(key);
                else
                  next = key;
                return next.empty();
              });
  is_pinned = false;
  rows.scan(core::row_key::pins,
            core::prefix_end(std::string{core::row_key::pins}),
            [this](std::string_view, std::string_view) {
              is_pinned = true;
              return false;
            });
  if (rows.failed()) {
    is_pinned = true;
  } else if (is_pinned) {
    // The undo rows of the pin will be garbage too.
    awaited.clear();
    cursor = core::row_key::garbage;
  } else {
    awaited = std::move(remaining);
    cursor = std::move(next);
  }
}

erasure_preparation::erasure_preparation(replica_set& replicas, job_queue& jobs,
                                         bool is_patient, uint64_t now_ms)
  : replicas_(replicas), jobs_(jobs), is_patient_(is_patient),
    next_check_ms_(now_ms + erasure_check_period_ms) {
  auto& store = replicas.store();
  for (auto space : store.rows().ledger().spaces())
    if (const auto* copy = store.copy_in(space)) {
      open_[space].partition = copy->id;
      open_[space].progress_ms = now_ms;
    }
}

erasure_preparation::~erasure_preparation() {
  for (const auto& [space, x] : open_)
    if (x.is_forced)
      replicas_.force_trim(x.partition, 0);
}

bool erasure_preparation::await_deletions(uint32_t space, replica_state& x,
                                          uint64_t now_ms) {
  const auto& raft = replicas_.find(x.partition)->raft();
  auto& garbage = *x.garbage;
  if (garbage.is_lent)
    return false;
  auto applied = raft.group().applied;
  if (std::exchange(x.applied, applied) != applied && !garbage.is_pinned)
    x.progress_ms = now_ms;
  auto is_clean
    = garbage.awaited.empty() && garbage.cursor.empty() && !garbage.is_pinned;
  auto gives_up
    = !is_clean && !is_patient_ && now_ms >= x.progress_ms + short_patience_ms;
  if (is_clean || gives_up) {
    is_incomplete_ = is_incomplete_ || gives_up;
    x.last_index = applied;
    x.progress_ms = now_ms;
    return applied == 0 || raft.as_follower().missing().has_value();
  }
  // Without a leader, the replica may not know of the latest deletions.
  if (raft.leader_id() == 0 || raft.as_follower().missing())
    return raft.as_follower().missing()
           && !raft.as_follower().is_receiving_snapshot();
  garbage.is_lent = true;
  auto run = [check = x.garbage, space, view = replicas_.store().rows().view()](
               storage::session& session) mutable {
    replica_rows rows{space};
    rows.open(session, std::move(view));
    check->run(rows);
  };
  jobs_.add({0, false, std::move(run)}, [check = x.garbage] {
    check->is_lent = false;
  });
  return false;
}

bool erasure_preparation::await_trimming(uint32_t space, replica_state& x,
                                         uint64_t now_ms) {
  auto& rows = replicas_.store().rows();
  if (rows.ledger().trimmed(space) >= x.last_index && !rows.is_trimming())
    return true;
  if (now_ms
      >= x.progress_ms + (is_patient_ ? long_patience_ms : short_patience_ms)) {
    x.is_forced = true;
    replicas_.force_trim(x.partition, x.last_index);
  }
  return false;
}

void erasure_preparation::tick(uint64_t now_ms) {
  auto may_check = now_ms >= next_check_ms_;
  if (may_check)
    next_check_ms_ = now_ms + erasure_check_period_ms;
  size_t checks = 0;
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [space, x] = *i;
    auto is_done = replicas_.store().copy_in(space) == nullptr;
    if (!is_done && x.last_index != 0)
      is_done = await_trimming(space, x, now_ms);
    else if (!is_done && may_check && ++checks <= max_checks_per_period)
      is_done = await_deletions(space, x, now_ms);
    if (is_done && x.is_forced)
      replicas_.force_trim(x.partition, 0);
    i = is_done ? open_.erase(i) : std::next(i);
  }
  has_ended_
    = has_ended_ || (open_.empty() && !replicas_.store().rows().has_garbage());
}

} // namespace covey
