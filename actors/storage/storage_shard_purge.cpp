// The storage shard's sweeper: what expired and what was deleted leaves the
// disk.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/repair/purge.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// Of records, read in one tick at most, about.
constexpr size_t max_swept_bytes = 2 << 20;
/// How old a record must be for the planted bug.
constexpr uint64_t planted_age_ms = 1'000;
/// The sweeper goes by time, not by rows, once it has not been idle for so
/// long.
constexpr uint64_t late_after_us = 1'000'000;
constexpr size_t max_late_rows = 10'000;

} // namespace

/// Rows that a sweep changes: without `record` they go.
struct storage_shard_state::swept_row {
  core::group_slot at;
  std::string key;
  uint64_t version = 0;
  std::string record;
};

/// What one tick may take.
struct storage_shard_state::sweep_budget {
  const node_context& node;
  size_t max_rows;
  uint64_t end_us;
  size_t rows = 0;
  size_t bytes = 0;

  bool spent() const {
    return rows >= max_rows || bytes >= max_swept_bytes
           || (rows % 64 == 63 && node.wall_us() >= end_us);
  }
};

void storage_shard_state::sweep() {
  // Values that expire too soon are lost: most clocks have to say so.
  auto now_ms = node->cluster.clocks.known() ? node->expired_us() / 1000 : 0;
  if (config.planted == planted_bug::purge_by_time)
    watermarks_.raise_all(node->date_us() / 1000 - planted_age_ms);
  std::vector<swept_row> found;
  auto now_us = node->wall_us();
  auto behind_us = sweeps_since_us_ != 0 ? now_us - sweeps_since_us_ : 0;
  node->statistics.watermarks[config.shard].behind_ms = behind_us / 1000;
  auto is_late = behind_us >= late_after_us;
  sweep_budget budget{*node,
                      is_late ? max_late_rows : config.purge_rows_per_tick,
                      now_us + config.purge_us_per_tick};
  while (!budget.spent()) {
    if (!sweep_) {
      auto at = watermarks_.next_due(now_ms);
      if (!at) {
        sweeps_since_us_ = 0;
        break;
      }
      sweep_ = sweep_position{*at, {}, {}};
    }
    if (sweeps_since_us_ == 0)
      sweeps_since_us_ = now_us;
    auto before = budget.rows;
    sweep_slot(now_ms, budget, found);
    // The disk refuses: tried again at the next tick.
    if (budget.rows == before)
      break;
  }
  if (!found.empty() && !purge(found)) {
    for (const auto& x : found)
      watermarks_.look_again(x.at);
    sweep_.reset();
  }
}

/// Looks at more of the slot of `sweep_`, and ends it with the slot. Counts one
/// row more than there are: empty slots take time as well.
void storage_shard_state::sweep_slot(uint64_t now_ms, sweep_budget& budget,
                                     std::vector<swept_row>& found) {
  auto& x = *sweep_;
  auto watermark_ms = watermarks_.of(x.at);
  auto from = x.position.empty() ? storage::slot_begin(x.at.group, x.at.slot)
                                 : x.position + '\0';
  auto more = false;
  std::optional<core::group_slot> next;
  auto look = [&](std::string_view key, std::string_view value) {
    storage::record_position at;
    storage::parse_record_key(key, at);
    if (at.group != x.at.group || at.slot != x.at.slot) {
      next = core::group_slot{at.group, at.slot};
      return false;
    }
    if (budget.spent()) {
      more = true;
      return false;
    }
    ++budget.rows;
    budget.bytes += value.size();
    x.position.assign(key);
    // One that cannot be decoded stays: nobody knows what it was.
    auto r = core::decode_record(value);
    if (!r)
      return true;
    if (core::may_purge(*r, watermark_ms)) {
      found.push_back({x.at, x.position, core::version_hash(*r), {}});
      return true;
    }
    const auto* ks = view->find_keyspace(at.keyspace);
    auto changed = ks != nullptr && core::annul(*r, ks->emptied_us);
    if (now_ms > config.expiry_delay_ms)
      changed = core::expire(*r, now_ms - config.expiry_delay_ms) || changed;
    if (changed) {
      found.push_back({x.at, x.position, 0, {}});
      core::encode(*r, found.back().record);
    }
    x.left.add(*r);
    return true;
  };
  if (session->scan(table(), from, {}, look) != status::ok)
    return;
  ++budget.rows;
  if (more)
    return;
  watermarks_.looked(x.at, x.left, next);
  sweep_.reset();
}

bool storage_shard_state::purge(const std::vector<swept_row>& rows) {
  if (session->begin() != status::ok)
    return false;
  session->make_room();
  auto result = status::ok;
  uint64_t purged = 0;
  for (const auto& x : rows) {
    if (result == status::ok && !x.record.empty()) {
      // The same version: trees do not notice.
      result = session->put(table(), x.key, x.record);
      continue;
    }
    // What is older than the watermark is refused from here on, whatever part
    // of the log survives.
    if (result == status::ok)
      result = watermarks_.keep(*session, x.at);
    if (result == status::ok)
      result = session->remove(table(), x.key);
    if (result == status::ok)
      result = trees_.removed(*session, x.key, x.version);
    ++purged;
  }
  if (result != status::ok)
    session->rollback();
  else
    result = session->commit();
  if (result != status::ok) {
    watermarks_.rolled_back();
    trees_.rolled_back();
    return false;
  }
  watermarks_.committed();
  trees_.committed();
  node->worker.counters.purged += purged;
  node->worker.counters.expired += rows.size() - purged;
  return true;
}

/// Others purge on the strength of this, so it must stay true after a crash:
/// hints that were removed are gone for good when it is told.
void storage_shard_state::tell_oldest_hint() {
  if (told_hint_.sequence > flushed_)
    return;
  if (told_hint_.oldest_ms != 0)
    node->disk.oldest_hint_ms[config.shard] = told_hint_.oldest_ms;
  if (hints_.removals() != flushed_removals_) {
    if (!commit_sequence())
      return;
    flushed_removals_ = hints_.removals();
  }
  told_hint_ = {sequence_, hints_.oldest_ms(node->date_us() / 1000)};
}

/// A commit of nothing but its number: the flush that it asks for covers all
/// before it.
bool storage_shard_state::commit_sequence() {
  if (session->begin() != status::ok)
    return false;
  std::string row;
  core::byte_writer{row}.u64(sequence_ + 1);
  if (session->put(storage::system_table, storage::sequence_row(config.shard),
                   row)
      != status::ok) {
    session->rollback();
    return false;
  }
  if (session->commit() != status::ok)
    return false;
  ++sequence_;
  ask_flush();
  return true;
}

void storage_shard_state::raise_watermarks(const watermark_list& proven) {
  // A slot may have gone since it was proven.
  watermark_list mine;
  for (const auto& x : proven.slots)
    for (const auto& ks : view->keyspaces())
      if (ks.group == x.group) {
        if (ks.at(x.slot).is_home(node->self))
          mine.slots.push_back(x);
        break;
      }
  watermarks_.raise(mine);
}

} // namespace covey
