#include "covey/storage/partitions/upkeep_step.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

constexpr size_t max_step_bytes = 1 << 20;
/// A scan reads the values, too.
constexpr size_t max_scanned_bytes = 8 * max_step_bytes;
/// A drop costs the table a flush and a sync, like the markers of so many
/// steps.
constexpr size_t steps_per_drop = 4;

using row_names = std::vector<std::pair<table_id, std::string>>;

std::optional<dropped_range> next_drop(const upkeep_step& x,
                                       std::string_view from) {
  return x.rows ? x.rows->drops.first_in(from, {}, memtable::uncommitted)
                : std::nullopt;
}

std::vector<packed_row> take_next_rows(upkeep_step& x) {
  std::vector<packed_row> result;
  memtable::reader reader{*x.rows, x.cursor};
  size_t bytes = 0;
  auto gap = next_drop(x, x.cursor);
  for (packed_row row; reader.next(row);) {
    if (gap && row.key >= gap->to)
      gap = next_drop(x, row.key);
    if (result.size() >= x.max_rows || bytes >= max_step_bytes) {
      x.cursor = row.key;
      return result;
    }
    if (!x.is_wanted(row.key) || (gap && row.key >= gap->from))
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

upkeep_step::row_list account(const upkeep_step& x, session& tables,
                              const std::vector<packed_row>& rows,
                              const dropped_range* dropped = nullptr) {
  return x.account ? x.account(tables, rows, dropped) : upkeep_step::row_list{};
}

status write_rows(const upkeep_step& x, session& tables, bool skips_log,
                  std::vector<packed_row> written,
                  const upkeep_step::row_list& accounts) {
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

/// The table's rows in the next dropped ranges of a memtable.
struct dropped_rows {
  std::vector<std::string> keys;
  /// The first key that `keys` does not cover.
  std::string end;
  /// Set if this range alone has more rows than one step deletes.
  std::optional<dropped_range> large;
  status outcome = status::ok;
};

dropped_rows find_dropped_rows(const upkeep_step& x, session& tables) {
  dropped_rows result{{}, x.drops.cursor, {}};
  size_t bytes = 0;
  auto has_room = [&] {
    return result.keys.size() < steps_per_drop * x.max_rows
           && bytes < max_scanned_bytes;
  };
  for (size_t ranges = 0; ranges < x.max_rows && has_room(); ++ranges) {
    auto range = next_drop(x, result.end);
    if (!range)
      break;
    range->from = std::max(range->from, result.end);
    auto earlier = result.keys.size();
    if (x.is_wanted(range->from))
      result.outcome
        = tables.scan(partition_rows_table, range->from, range->to,
                      [&](std::string_view key, std::string_view value) {
                        result.keys.emplace_back(key);
                        bytes += value.size();
                        return has_room();
                      });
    if (result.outcome == status::ok && has_room()) {
      result.end = range->to;
    } else if (earlier != 0) {
      result.keys.resize(earlier);
      result.outcome = status::ok;
      break;
    } else {
      result.end
        = result.keys.empty() ? range->from : result.keys.back() + '\0';
      result.large = std::move(range);
      break;
    }
  }
  return result;
}

status drop_from_table(upkeep_step& x, session& tables,
                       const dropped_range& range) {
  // The drop makes the accounts durable. After a crash between the two, they
  // tell that the rows are subtracted already.
  auto result
    = write_rows(x, tables, false, {}, account(x, tables, {}, &range));
  if (result == status::ok)
    result = tables.drop_rows(range.from, range.to);
  if (result == status::ok)
    x.drops.cursor = range.to;
  return result;
}

/// Drops a large range from the table. The others get deletion markers. These
/// are logged, so that no later drop outlasts them.
status delete_dropped_rows(upkeep_step& x, session& tables,
                           const std::function<status()>& flush) {
  auto found = find_dropped_rows(x, tables);
  // Unreadable rows can get no markers.
  auto needs_drop = is_damage(found.outcome);
  if (found.large && (tables.may_drop_rows() || needs_drop)) {
    auto result = x.drops.has_flushed ? status::ok : flush();
    x.drops.has_flushed = result == status::ok;
    if (result == status::ok)
      return drop_from_table(x, tables, *found.large);
    // A full disk still takes markers, which then free space.
    if (result != status::disk_full || needs_drop)
      return result;
  }
  if (found.outcome != status::ok)
    return found.outcome;
  std::vector<packed_row> markers;
  markers.reserve(found.keys.size());
  for (const auto& key : found.keys)
    markers.push_back({key, {}, true});
  x.drops.cursor = std::move(found.end);
  return write_rows(x, tables, false, markers, account(x, tables, markers));
}

status write_next_rows(upkeep_step& x, session& tables, bool skips_log,
                       const std::function<status()>& flush) {
  auto pace = tables.pace(partition_rows_table);
  x.should_pause = x.rows && (pace.stopped || pace.bytes_per_second != 0);
  if (!pace.stopped && next_drop(x, x.drops.cursor))
    if (auto result = delete_dropped_rows(x, tables, flush);
        result != status::ok || next_drop(x, x.drops.cursor))
      return result;
  auto written
    = x.rows && !pace.stopped ? take_next_rows(x) : std::vector<packed_row>{};
  auto accounts = account(x, tables, written);
  return write_rows(x, tables, skips_log, std::move(written), accounts);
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
  // An event loop that closes the fence must not wait for a flush.
  auto flush = [&] {
    lock.unlock();
    auto result = tables.save_unlogged_rows();
    lock.lock();
    return fence.is_closed_ ? status::failed : result;
  };
  outcome = write_next_rows(next, tables, skips_log, flush);
  if (outcome == status::ok)
    outcome = delete_next_rows(next, tables);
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
