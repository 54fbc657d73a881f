#include "covey/actors/storage/sweeper.hpp"

#include "covey/core/repair/purge.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// Approximate limit on the bytes read per tick.
constexpr size_t max_swept_bytes = 2 << 20;
/// The age at which planted_bug::purge_by_time purges a record.
constexpr uint64_t planted_age_ms = 1'000;
/// After being busy for this long, the sweeper uses the higher row limit.
constexpr uint64_t sweep_backlog_us = 1'000'000;
constexpr size_t sweep_backlog_rows = 10'000;

} // namespace

struct sweeper::row_change {
  core::group_slot at;
  std::string key;
  uint64_t version = 0;
  /// The new encoding; empty to purge the record.
  std::string record;
};

struct sweeper::tick_budget {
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

void sweeper::tick() {
  const auto& config = context_.config;
  const auto& node = context_.node;
  if (config.purge_rows_per_tick == 0)
    return;
  auto now_ms = context_.expiry_clock_ms();
  if (config.planted == planted_bug::purge_by_time)
    watermarks_.raise_all(node->date_us() / 1000 - planted_age_ms);
  auto now_us = node->wall_us();
  auto behind_us = busy_since_us_ != 0 ? now_us - busy_since_us_ : 0;
  node->statistics.watermarks[config.shard].behind_ms = behind_us / 1000;
  auto max_rows = behind_us >= sweep_backlog_us ? sweep_backlog_rows
                                                : config.purge_rows_per_tick;
  tick_budget budget{*node, max_rows, now_us + config.purge_us_per_tick};
  std::vector<row_change> changes;
  while (!budget.spent()) {
    if (!cursor_) {
      auto at = watermarks_.next_due(now_ms);
      if (!at) {
        busy_since_us_ = 0;
        break;
      }
      cursor_ = slot_cursor{*at, {}, {}};
    }
    if (busy_since_us_ == 0)
      busy_since_us_ = now_us;
    auto rows_before = budget.rows;
    scan_slot(now_ms, budget, changes);
    // The scan failed; retry at the next tick.
    if (budget.rows == rows_before)
      break;
  }
  if (!changes.empty() && !commit(changes)) {
    for (const auto& change : changes)
      watermarks_.look_again(change.at);
    cursor_.reset();
  }
}

void sweeper::scan_slot(uint64_t now_ms, tick_budget& budget,
                        std::vector<row_change>& changes) {
  auto& cursor = *cursor_;
  auto from = cursor.last_key.empty()
                ? storage::slot_begin(cursor.at.group, cursor.at.slot)
                : cursor.last_key + '\0';
  auto more = false;
  std::optional<core::group_slot> next_slot;
  auto visit = [&](std::string_view key, std::string_view value) {
    storage::record_position at;
    storage::parse_record_key(key, at);
    if (at.group != cursor.at.group || at.slot != cursor.at.slot) {
      next_slot = core::group_slot{at.group, at.slot};
      return false;
    }
    more = budget.spent();
    if (more)
      return false;
    ++budget.rows;
    budget.bytes += value.size();
    cursor.last_key.assign(key);
    // A corrupt record stays, because it may hold a live value.
    if (auto record = core::decode_record(value))
      check_record(at.keyspace, *record, now_ms, changes);
    return true;
  };
  if (records_.scan(from, {}, visit) != status::ok)
    return;
  // Empty slots take time too.
  ++budget.rows;
  if (more)
    return;
  watermarks_.looked(cursor.at, cursor.remaining, next_slot);
  cursor_.reset();
}

void sweeper::check_record(uint32_t keyspace_id, core::record& record,
                           uint64_t now_ms, std::vector<row_change>& changes) {
  auto& cursor = *cursor_;
  if (core::may_purge(record, watermarks_.of(cursor.at))) {
    changes.push_back(
      {cursor.at, cursor.last_key, core::version_hash(record), {}});
    return;
  }
  const auto* keyspace = context_.view->find_keyspace(keyspace_id);
  auto changed
    = keyspace != nullptr && core::annul(record, keyspace->emptied_us);
  if (auto delay_ms = context_.config.expiry_delay_ms; now_ms > delay_ms)
    changed = core::expire(record, now_ms - delay_ms) || changed;
  if (changed) {
    changes.push_back({cursor.at, cursor.last_key, 0, {}});
    core::encode(record, changes.back().record);
  }
  cursor.remaining.add(record);
}

bool sweeper::commit(const std::vector<row_change>& changes) {
  uint64_t purged = 0;
  auto apply_all = [&] {
    transaction_.session().make_room();
    for (const auto& change : changes) {
      if (auto result = apply(change); result != status::ok)
        return result;
      purged += change.record.empty() ? 1 : 0;
    }
    return status::ok;
  };
  if (transaction_.run(apply_all) != status::ok)
    return false;
  context_.node->worker.counters.purged += purged;
  context_.node->worker.counters.expired += changes.size() - purged;
  return true;
}

status sweeper::apply(const row_change& change) {
  if (!change.record.empty())
    return records_.rewrite(change.key, change.record);
  // Storing the watermark with the purge keeps older writes out after a crash.
  auto result = watermarks_.keep(transaction_.session(), change.at);
  return result == status::ok ? records_.remove(change.key, change.version)
                              : result;
}

void sweeper::raise_watermarks(const watermark_list& proven) {
  watermark_list replicated;
  for (const auto& watermark : proven.slots)
    if (context_.replicates(watermark.group, watermark.slot))
      replicated.slots.push_back(watermark);
  watermarks_.raise(replicated);
}

void sweeper::view_changed(const core::cluster_view& previous) {
  watermarks_.adopt(transaction_, *context_.view);
  for (const auto& keyspace : context_.view->keyspaces()) {
    const auto* old = previous.find_keyspace(keyspace.id);
    if (old != nullptr && old->emptied_us != keyspace.emptied_us)
      watermarks_.look_again_at_all(keyspace.group);
  }
  // The cursor's slot may have lost its watermark.
  if (cursor_)
    watermarks_.look_again(cursor_->at);
  cursor_.reset();
}

} // namespace covey
