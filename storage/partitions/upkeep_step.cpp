#include "covey/storage/partitions/upkeep_step.hpp"

namespace covey::storage {

namespace {

constexpr size_t max_step_bytes = 1 << 20;

using row_names = std::vector<std::pair<table_id, std::string>>;

std::vector<packed_row> take_next_rows(upkeep_step& x) {
  std::vector<packed_row> result;
  memtable::reader reader{*x.rows, x.cursor};
  size_t bytes = 0;
  for (packed_row row; reader.next(row);) {
    if (result.size() >= x.max_rows || bytes >= max_step_bytes) {
      x.cursor = row.key;
      return result;
    }
    if (!x.is_wanted(row.key))
      continue;
    bytes += row.size();
    result.push_back(row);
  }
  if (!result.empty())
    x.cursor.assign(result.back().key).push_back('\0');
  x.rows.reset();
  return result;
}

status take_doomed_rows(upkeep_step& x, session& tables, row_names& out) {
  // A scan reads the values, too.
  constexpr size_t max_scanned_bytes = 8 * max_step_bytes;
  size_t bytes = 0;
  auto has_room = [&] {
    return out.size() < x.max_rows && bytes < max_scanned_bytes;
  };
  auto result = status::ok;
  auto range = x.doomed.begin();
  for (; range != x.doomed.end() && result == status::ok; ++range) {
    result = tables.scan(range->table, range->from, range->to,
                         [&](std::string_view key, std::string_view value) {
                           out.emplace_back(range->table, key);
                           bytes += value.size();
                           return has_room();
                         });
    if (is_damage(result)) {
      result = status::ok;
      break;
    }
    if (!has_room()) {
      range->from = out.back().second + '\0';
      break;
    }
  }
  x.doomed.erase(x.doomed.begin(), range);
  return result;
}

status write_patch(const row_patch& patch, shared_row_cache& cache,
                   session& tables) {
  std::vector<packed_row> written;
  // A lost range is tried again and again, mostly without news.
  for (const auto& [key, value] : patch.rows)
    if (std::string_view own;
        patch.range.state != damage_state::lost
        || is_damage(tables.get(partition_rows_table, key, own)))
      written.push_back({key, value ? *value : std::string_view{}, !value});
  if (!written.empty()) {
    if (auto result = tables.begin(); result != status::ok)
      return result;
    tables.make_room();
    for (const auto& row : written)
      if (row.deleted)
        tables.remove(partition_rows_table, row.key);
      else
        tables.put(partition_rows_table, row.key, row.value);
    if (auto result = tables.commit(); result != status::ok)
      return result;
  }
  for (const auto& row : written)
    cache.refresh(row);
  // The rewrite of the damaged segment syncs the log before it takes effect.
  tables.mark_damage(partition_rows_table, patch.range);
  return status::ok;
}

status write_next_rows(upkeep_step& x, session& tables, bool skips_log) {
  auto pace = tables.pace(partition_rows_table);
  x.should_pause = x.rows && (pace.stopped || pace.bytes_per_second != 0);
  auto written
    = x.rows && !pace.stopped ? take_next_rows(x) : std::vector<packed_row>{};
  auto accounts
    = x.account ? x.account(tables, written) : upkeep_step::row_list{};
  for (const auto& [key, value] : accounts)
    written.push_back({key, value, false});
  if (written.empty())
    return status::ok;
  if (auto result = tables.begin(); result != status::ok)
    return result;
  // The Raft log has these rows, and is trimmed only after they are written.
  tables.make_room();
  if (skips_log)
    tables.skip_log();
  // The commit reports the first failure.
  for (const auto& row : written)
    if (row.deleted)
      tables.remove(partition_rows_table, row.key);
    else
      tables.put(partition_rows_table, row.key, row.value);
  auto result = tables.commit();
  if (result == status::ok)
    for (const auto& row : written)
      x.cache->refresh(row);
  return result;
}

status delete_next_rows(upkeep_step& x, session& tables) {
  row_names deleted;
  auto result = take_doomed_rows(x, tables, deleted);
  if (result == status::ok && !deleted.empty())
    result = tables.begin();
  if (result != status::ok || deleted.empty())
    return result;
  tables.make_room();
  for (const auto& [table, key] : deleted)
    tables.remove(table, key);
  return tables.commit();
}

} // namespace

void upkeep_fence::close() {
  is_closed_ = true;
  std::lock_guard<std::mutex> lock{running_};
}

void upkeep_step::run(session& tables, upkeep_fence& fence) {
  std::unique_lock<std::mutex> lock{fence.running_};
  if (fence.is_closed_)
    return;
  if (patch) {
    outcome = write_patch(*patch, *cache, tables);
    if (outcome != status::ok)
      return;
    patch.reset();
  }
  auto next = *this;
  auto skips_log
    = rows
      && rows->written_bytes() - rows->replaced_bytes() >= min_unlogged_bytes;
  outcome = write_next_rows(next, tables, skips_log);
  if (outcome == status::ok)
    outcome = delete_next_rows(next, tables);
  // An event loop that closes the fence must not wait for the flush.
  lock.unlock();
  if (outcome != status::ok)
    return;
  next.outcome
    = skips_log && !next.rows ? tables.save_unlogged_rows() : status::ok;
  // The cursor is past the last row, so a repetition only waits for the flush.
  if (next.outcome != status::ok)
    next.rows = rows;
  *this = std::move(next);
}

} // namespace covey::storage
