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
    if (!has_room()) {
      range->from = out.back().second + '\0';
      break;
    }
  }
  x.doomed.erase(x.doomed.begin(), range);
  return result;
}

status commit_step(session& tables, const std::vector<packed_row>& written,
                   const row_names& deleted) {
  if (auto result = tables.begin(); result != status::ok)
    return result;
  // The log has these rows already, and is trimmed only after they are written.
  tables.make_room();
  // The commit reports the first failure.
  for (const auto& row : written)
    if (row.deleted)
      tables.remove(partition_rows_table, row.key);
    else
      tables.put(partition_rows_table, row.key, row.value);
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
  std::lock_guard<std::mutex> lock{fence.running_};
  if (fence.is_closed_)
    return;
  auto next = *this;
  auto written = rows ? take_next_rows(next) : std::vector<packed_row>{};
  auto accounts = account ? account(tables, written) : row_list{};
  for (const auto& [key, value] : accounts)
    written.push_back({key, value, false});
  row_names deleted;
  outcome = take_doomed_rows(next, tables, deleted);
  if (outcome == status::ok && !(written.empty() && deleted.empty()))
    outcome = commit_step(tables, written, deleted);
  if (outcome != status::ok)
    return;
  for (const auto& row : written)
    cache->refresh(row);
  *this = std::move(next);
}

} // namespace covey::storage
