#include "covey/actors/storage/sweeper.hpp"

#include "covey/core/leaderless/mergeable/key_expiry.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>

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
/// Each slot costs a seek in every sorted run.
constexpr size_t max_planned_slots = 256;

} // namespace

struct sweeper::row_change {
  core::group_slot at;
  std::string key;
  stored_version version;
  bool ends_version = false;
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
           || (rows % 64 == 63 && node.exact_us() >= end_us);
  }
};

key_range sweeper::slot_cursor::unread() const {
  return {last_key.empty() ? storage::slot_begin(at.group, at.slot)
                           : last_key + '\0',
          storage::slot_begin(at.group, at.slot + 1u)};
}

sweeper::~sweeper() {
  set_emptying(false);
}

void sweeper::start() {
  const auto& all = context_.view->keyspaces();
  // A restart may have interrupted the work.
  set_emptying(context_.config.purge_rows_per_tick != 0
               && std::any_of(all.begin(), all.end(), [](const auto& x) {
                    return !x.is_linearizable() && x.emptied_us != 0;
                  }));
}

void sweeper::tick() {
  if (context_.config.purge_rows_per_tick != 0)
    sweep(true);
}

range_query sweeper::plan() {
  range_query query;
  if (context_.config.purge_rows_per_tick == 0)
    return query;
  query.table = context_.config.shard;
  query.max_rows = check_backlog();
  query.max_bytes = max_swept_bytes;
  auto more = true;
  while (more && cursors_.size() < max_planned_slots)
    more = plan_slot();
  check_emptying();
  for (const auto& cursor : cursors_)
    query.ranges.push_back(cursor.unread());
  return query;
}

void sweeper::sweep_planned() {
  if (!cursors_.empty())
    sweep(false);
}

bool sweeper::plan_slot() {
  auto now_ms = context_.expiry_clock_ms();
  while (auto at = watermarks_.next_due(now_ms)) {
    if (records_.is_empty(*at))
      continue;
    cursors_.push_back({*at, {}, {}});
    if (busy_since_us_ == 0)
      busy_since_us_ = context_.node->wall_us();
    return true;
  }
  if (cursors_.empty())
    busy_since_us_ = 0;
  return false;
}

void sweeper::set_emptying(bool is_emptying) {
  auto& count = context_.node->disk.emptying_shards;
  if (std::exchange(is_emptying_, is_emptying))
    --count;
  if (is_emptying)
    ++count;
}

void sweeper::check_emptying() {
  if (is_emptying_ && cursors_.empty() && !watermarks_.has_unscanned_slots())
    set_emptying(false);
}

size_t sweeper::check_backlog() {
  const auto& config = context_.config;
  const auto& node = context_.node;
  if (is_planted(config.planted, planted_bug::purge_by_time))
    watermarks_.raise_all(node->date_us() / 1000 - planted_age_ms);
  auto behind_us = busy_since_us_ != 0 ? node->wall_us() - busy_since_us_ : 0;
  node->statistics.watermarks[config.shard].behind_ms = behind_us / 1000;
  return behind_us >= sweep_backlog_us ? sweep_backlog_rows
                                       : config.purge_rows_per_tick;
}

void sweeper::sweep(bool plans_more) {
  const auto& node = *context_.node;
  auto now_ms = context_.expiry_clock_ms();
  tick_budget budget{node, check_backlog(),
                     node.exact_us() + context_.config.purge_us_per_tick};
  std::vector<row_change> changes;
  while (!budget.spent() && (!cursors_.empty() || (plans_more && plan_slot())))
    // A failed scan is retried at the next tick.
    if (!scan_slot(now_ms, budget, changes)) {
      // An erasure must not wait for records that cannot be read.
      set_emptying(false);
      break;
    }
  if (!changes.empty() && !commit(changes)) {
    for (const auto& change : changes)
      watermarks_.look_again(change.at);
    abandon_plan();
  }
  check_emptying();
  // The backlog ends when nothing more is due.
  if (!plans_more && cursors_.empty())
    plan_slot();
}

bool sweeper::scan_slot(uint64_t now_ms, tick_budget& budget,
                        std::vector<row_change>& changes) {
  auto& cursor = cursors_.front();
  auto more = false;
  auto visit = [&](std::string_view key, std::string_view value) {
    more = budget.spent();
    if (more)
      return false;
    ++budget.rows;
    budget.bytes += value.size();
    cursor.last_key.assign(key);
    // A corrupt record stays, because it may hold a live value.
    if (auto record = core::decode_record(value))
      check_record(value, *record, now_ms, changes);
    return true;
  };
  auto [from, to] = cursor.unread();
  if (records_.session().scan(context_.config.shard, from, to, visit)
      != status::ok)
    return false;
  // A seek takes time too.
  ++budget.rows;
  if (more)
    return true;
  watermarks_.looked(cursor.at, cursor.remaining);
  cursors_.pop_front();
  return true;
}

void sweeper::check_record(std::string_view bytes, core::record& record,
                           uint64_t now_ms, std::vector<row_change>& changes) {
  auto& cursor = cursors_.front();
  auto add_change = [&](bool ends_version) {
    // Few records change, and `record` may have changed already.
    auto stored = core::decode_record(bytes).value();
    changes.push_back({cursor.at,
                       cursor.last_key,
                       records_.describe(cursor.last_key, bytes, stored),
                       ends_version,
                       {}});
  };
  if (auto watermark_ms = watermarks_.purge_limit_of(cursor.at);
      core::may_purge(record, watermark_ms)) {
    add_change(true);
    if (!is_planted(context_.config.planted, planted_bug::inherit_expiry)
        && core::clear_deleted_expiry(record, watermark_ms,
                                      next_candidate_us())) {
      core::encode(record, changes.back().record);
      cursor.remaining.add(record);
    }
    return;
  }
  storage::record_position at;
  storage::parse_record_key(cursor.last_key, at);
  const auto* keyspace = context_.view->find_keyspace(at.keyspace);
  auto changed
    = keyspace != nullptr && core::annul(record, keyspace->emptied_us);
  if (auto delay_ms = context_.config.expiry_delay_ms; now_ms > delay_ms)
    changed = core::expire(record, now_ms - delay_ms) || changed;
  auto ends_version = core::expired_entries_removable_ms(record)
                      && core::remove_expired_entries(
                        record, watermarks_.expiry_limit_of(cursor.at),
                        context_.node->date_us());
  if (changed || ends_version) {
    add_change(ends_version);
    core::encode(record, changes.back().record);
  }
  cursor.remaining.add(record);
}

uint64_t sweeper::next_candidate_us() const {
  // Another replica may run the proof, with a clock that is ahead.
  auto lag_ms
    = proof_lag_ms_ - std::min(proof_lag_ms_, context_.config.expiry_delay_ms);
  auto date_us = context_.node->date_us();
  return date_us - std::min(date_us, lag_ms * core::us_per_ms);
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
  // Purging waits until each new version is on disk.
  durability_.request_flush(transaction_.sequence());
  context_.node->worker.counters.purged += purged;
  context_.node->worker.counters.expired += changes.size() - purged;
  return true;
}

status sweeper::apply(const row_change& change) {
  if (!change.record.empty()) {
    auto record = core::decode_record(change.record).value();
    return change.ends_version ? records_.store(storage::with_hash(change.key),
                                                change.version, record)
                               : records_.rewrite(change.key, change.version,
                                                  record, change.record);
  }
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
  replicated.checked = proven.checked;
  replicated.lag_ms = proof_lag_ms_ = proven.lag_ms;
  watermarks_.raise(replicated);
}

void sweeper::view_changed(const core::cluster_view& previous) {
  watermarks_.adopt(transaction_, *context_.view);
  for (const auto& keyspace : context_.view->keyspaces()) {
    const auto* old = previous.find_keyspace(keyspace.id);
    if (old != nullptr && old->emptied_us != keyspace.emptied_us) {
      watermarks_.look_again_at_all(keyspace.group);
      set_emptying(context_.config.purge_rows_per_tick != 0);
    }
  }
  // A planned slot may have lost its watermark.
  abandon_plan();
}

void sweeper::abandon_plan() {
  for (const auto& cursor : cursors_)
    watermarks_.look_again(cursor.at);
  cursors_.clear();
}

} // namespace covey
