#include "covey/storage/runs/row_store.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/runs/merged_rows.hpp"
#include "covey/storage/runs/row_session.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/statistics.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

namespace covey::storage {

namespace {

// Shares of the B-tree's file. WiredTiger shrinks a file only once more than a
// tenth of it is free, and until then the converted rows exist twice.
constexpr uint64_t shrink_divisor = 8;
constexpr uint64_t reserved_divisor = 5;
constexpr uint64_t required_divisor = 4;

constexpr size_t rows_per_transaction = 2000;

} // namespace

row_store::row_store(const wiredtiger_options& options,
                     wiredtiger_connection& connection, run_store& runs,
                     std::function<void()> wake)
  : options_(options), connection_(connection), runs_(runs),
    wake_(std::move(wake)), trees_(runs.open_trees()) {}

failure row_store::recover() {
  auto key = manifest_key(partition_rows_table);
  std::string_view manifest;
  auto found = trees_->get(system_table, key, manifest);
  // Until LAYOUT names the runs, the B-tree has all rows.
  if (found == status::ok)
    return options_.allows_rows_in_runs || has_rows_in_runs(options_.directory)
             ? switch_to_runs()
             : failure{};
  if (found != status::not_found)
    return unreadable_row(key);
  if (!has_rows_in_runs(options_.directory))
    return {};
  return {failure_kind::damage,
          "the manifest of " + describe_table(partition_rows_table) + " in "
            + options_.directory + " is missing"};
}

std::unique_ptr<session> row_store::open_session() {
  return make_row_session(runs_.open_trees(), rows_, wake_);
}

row_store::tree_size row_store::measure_tree() {
  auto uri = table_uri(partition_rows_table);
  auto file = read_table_bytes(trees_->handle(), uri);
  return {file, std::min(file, read_reusable_bytes(trees_->handle(), uri))};
}

void row_store::begin_if_due() {
  if (!is_allowed_ || !options_.allows_rows_in_runs)
    return;
  auto size = measure_tree();
  auto needed = (options_.min_free_mb << 20) + size.file / required_divisor;
  failure error;
  // The gauge also shows a conversion that cannot begin.
  unconverted_bytes_ = size.file - size.free;
  if (auto free = free_bytes(options_.directory).value_or(needed);
      free < needed)
    error = "free another " + std::to_string(((needed - free) >> 20) + 1)
            + " MB of the disk";
  else if (connection_.disk_full)
    return;
  else
    error = switch_to_runs();
  auto name = describe_table(partition_rows_table);
  if (error.empty())
    connection_.log(name
                      + " will be converted to sorted runs while the node "
                        "serves requests",
                    false);
  else if (!std::exchange(has_warned_, true))
    connection_.log(
      name + " cannot be converted to sorted runs yet: " + error.text, true);
}

failure row_store::switch_to_runs() {
  // A new manifest lists only the B-tree, so it changes nothing by itself.
  auto error
    = runs_.rows_table() == nullptr ? runs_.add_rows_table(wake_) : failure{};
  if (error.empty() && options_.compacts
      && !has_rows_in_runs(options_.directory)) {
    // A store whose LAYOUT promises a manifest is damaged without one.
    runs_.sync();
    error = record_rows_in_runs(options_);
  }
  if (!error.empty())
    return error;
  if (runs_.rows_table()->view()->runs->manifest.is_converting())
    unconverted_bytes_ = measure_tree().file;
  rows_.switch_to(*runs_.rows_table());
  return {};
}

row_store::cleanup row_store::plan_cleanup() {
  cleanup result;
  result.is_last = true;
  std::string end;
  auto runs = runs_.rows_table()->view()->runs;
  for (const auto& run : runs->manifest.runs)
    if (!run.segments.empty() && run.segments.front().is_unconverted()) {
      result.is_last = false;
      end = run.from;
    }
  result.leases = rows_.watch_leases();
  result.removal.max_rows = rows_per_transaction;
  if (result.is_last || !end.empty())
    result.removal.doomed.push_back({partition_rows_table, {}, std::move(end)});
  return result;
}

std::optional<row_store::cleanup> row_store::plan_sweep() {
  auto commits = rows_.begin_scan({}, {}, false).commits;
  auto view = runs_.rows_table()->view();
  if (!connection_.disk_full || !view->runs->manifest.is_converting()
      || (sweep_cursor_.empty()
          && std::exchange(swept_commits_, commits) == commits))
    return std::nullopt;
  merged_rows newer{trees_->handle(), sweep_cursor_, {}};
  newer.add(*view->active);
  if (view->frozen)
    newer.add(*view->frozen);
  for (const auto& run : view->runs->manifest.runs) {
    if (!run.segments.empty() && run.segments.front().is_unconverted())
      break;
    newer.add(*view->runs, run);
  }
  cleanup result;
  result.is_sweep = true;
  result.removal.max_rows = rows_per_transaction;
  auto& doomed = result.removal.doomed;
  for (packed_row row; doomed.size() < rows_per_transaction && newer.next(row);)
    doomed.push_back({partition_rows_table, std::string{row.key},
                      std::string{row.key} + '\0'});
  sweep_cursor_ = doomed.size() == rows_per_transaction ? doomed.back().to : "";
  result.leases = rows_.watch_leases();
  return result;
}

bool row_store::shrink_tree() {
  constexpr uint64_t min_file_bytes = 1 << 20;
  auto before = measure_tree().file;
  if (before < min_file_bytes)
    return false;
  // Only a checkpoint frees the pages of removed rows. WiredTiger logs errors.
  auto* handle = trees_->handle();
  handle->checkpoint(handle, nullptr);
  if (auto size = measure_tree(); size.free >= size.file / shrink_divisor)
    handle->compact(handle, table_uri(partition_rows_table).c_str(),
                    "timeout=20");
  return measure_tree().file < before - before / 16;
}

bool row_store::step() {
  if (rows_.acquire().table == nullptr) {
    begin_if_due();
    return rows_.acquire().table != nullptr;
  }
  if (!cleanup_)
    cleanup_ = runs_.awaits_cleanup() ? plan_cleanup() : plan_sweep();
  if (!cleanup_)
    return false;
  if (!cleanup_->leases.expired()) {
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
    return true;
  }
  if (auto& removal = cleanup_->removal; !removal.doomed.empty()) {
    upkeep_fence fence;
    removal.run(*trees_, fence);
    return removal.outcome == status::ok;
  }
  auto sweeps_on = cleanup_->is_sweep && !sweep_cursor_.empty();
  if (!sweeps_on && shrink_tree())
    return true;
  auto size = cleanup_->is_last ? tree_size{} : measure_tree();
  auto reserved = size.file / reserved_divisor;
  working_space_ = reserved - std::min(reserved, size.free);
  unconverted_bytes_ = size.file - size.free;
  if (!std::exchange(cleanup_, std::nullopt)->is_sweep)
    runs_.resume_conversion();
  return sweeps_on;
}

} // namespace covey::storage
